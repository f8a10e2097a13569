import { type DataDirectory } from '#cluster';
import { readOptional } from '#host';
import { type EngineAddress } from '#runtime';

/** `container.json`: the cluster runs in a container, and its data is in a volume of this engine. */
export interface ContainerRecord {
  /** Holds even if the user selects another engine later. */
  readonly engine: EngineAddress;
  /** The machine's name at the first start. Laptops change theirs, and volumes are bound to a node's name. */
  readonly nodeName: string;
  /** `containerBaseImage` of the last start, for commands that need the image without reading `cluster.yaml`. */
  readonly baseImage?: string | undefined;
}

/** Undefined if the cluster does not run in a container. */
export async function readContainerRecord({ containerFile }: DataDirectory): Promise<ContainerRecord | undefined> {
  const text = await readOptional(containerFile);
  return text === undefined ? undefined : (JSON.parse(text) as ContainerRecord);
}
