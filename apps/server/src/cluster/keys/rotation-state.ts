import { type CaRotation, rotationPhases } from '#pki';

/** Grows by one with each phase, also from one rotation to the next. 0 before the first. */
export function stepOf(rotation: CaRotation | null | undefined): number {
  if (!rotation) return 0;
  return (rotation.generation - 1) * rotationPhases.length + rotationPhases.indexOf(rotation.phase) + 1;
}

/** Why a server in the state `own` must not go to `wanted`. Undefined if it may, or is there already. */
export function objectionTo(wanted: CaRotation, own: CaRotation | undefined): string | undefined {
  if (own?.generation === wanted.generation && own.cas['ca']?.crossPem !== wanted.cas['ca']?.crossPem)
    return 'it takes part in another rotation; run nestor pki rotate-ca again to resume that one';
  const distance = stepOf(wanted) - stepOf(own);
  if (distance < 0) return 'it is in a later phase; another nestor pki rotate-ca may be running';
  return distance > 1 ? 'it has missed a phase; remove it with nestor server remove, and join it again' : undefined;
}
