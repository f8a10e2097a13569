import path from 'node:path';

/** The paths of a runtime's files. All are below one directory with mode 0700. */
export class Layout {
  /** Nestor's own launcher and supervisor. */
  readonly programs: string;
  /** The exit codes of containers: one file each, named by container ID, written by the supervisor. */
  readonly exits: string;
  readonly containers: string;
  readonly sandboxes: string;
  /** Has a directory for each name of `SavedFiles`. */
  readonly savedFiles: string;
  /** The root file system of all pause processes. */
  readonly pause: string;

  constructor(readonly root: string) {
    this.programs = path.join(root, 'programs');
    this.exits = path.join(root, 'exits');
    this.containers = path.join(root, 'containers');
    this.sandboxes = path.join(root, 'sandboxes');
    this.savedFiles = path.join(root, 'saved-files');
    this.pause = path.join(root, 'pause');
  }

  /** The state directory of an OCI runtime. @param name `crun`, `runc` or `launcher` */
  runtimeState(name: string): string {
    return path.join(this.root, name);
  }

  sandbox(id: string): string {
    return path.join(this.sandboxes, id);
  }

  /** The mount point of the pod's /dev/shm. */
  shm(sandboxId: string): string {
    return path.join(this.sandbox(sandboxId), 'shm');
  }

  container(id: string): string {
    return path.join(this.containers, id);
  }

  rootfs(id: string): string {
    return path.join(this.container(id), 'rootfs');
  }

  /** The upper directory of the overlay: what the container has written. */
  writable(id: string): string {
    return path.join(this.container(id), 'upper');
  }

  /** Has a directory for each `VOLUME` of the image that needs one. */
  anonymousVolumes(id: string): string {
    return path.join(this.container(id), 'volumes');
  }

  log(id: string): string {
    return path.join(this.container(id), 'log');
  }

  exit(id: string): string {
    return path.join(this.exits, id);
  }
}
