export type Size = { readonly width: number; readonly height: number };

/** Applies each terminal size. Stops silently at the first error, which usually means that the command has just ended. */
export async function followSizes(
  sizes: AsyncIterator<Size>,
  setSize: (size: Size) => Promise<unknown>,
): Promise<void> {
  try {
    for (let next = await sizes.next(); next.done !== true; next = await sizes.next()) await setSize(next.value);
  } catch {
    return;
  }
}
