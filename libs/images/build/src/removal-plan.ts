import { shortId } from '#images/pins';
import { type Plan, type PlanDialog, type PlanFlags, runPlan } from '#plans';

/** How the plan of `nestor image rm` or `nestor image prune` is shown and confirmed. */
export interface RemovalConfirmation {
  readonly dialog: PlanDialog;
  readonly flags: PlanFlags;
}

interface Removal<Image, Result> {
  /** Where the images are, such as `the namespace shop`. */
  readonly place: string;
  /** Finds the images to remove, and changes nothing. */
  readonly collect: () => Promise<readonly Image[]>;
  /** `id` tells the image from a later one with the same name. */
  readonly identify: (image: Image) => { readonly name: string; readonly id: string };
  readonly apply: (images: readonly Image[]) => Promise<Result>;
}

/** @returns the result of `apply`, or undefined after a dry run */
export function runRemoval<Image, Result>(
  { dialog, flags }: RemovalConfirmation,
  { place, collect, identify, apply }: Removal<Image, Result>,
): Promise<Result | undefined> {
  const plan = (images: readonly Image[]): Plan => {
    if (images.length === 0) return { kind: 'remove-images', lines: [`Removes no image from ${place}.`] };
    const identities = images.map(identify);
    return {
      kind: 'remove-images',
      lines: [`Removes images from ${place}.`],
      deletes: identities.map(({ name, id }) => ({
        what: `the image ${name} (${shortId(id)})`,
        wayBack: 'build, load or pull it again',
      })),
      question: 'Remove these images?',
    };
  };
  return runPlan(dialog, flags, { collect, plan, apply: (_, images) => apply(images), isQuiet: true });
}
