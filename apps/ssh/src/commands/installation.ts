import { version } from '#cluster';
import { formatBytes, UserError } from '#machinery';
import { makeServerArchive, type ServerArchitecture } from '#server-archive';
import { AgentClient } from '../connection/agent-client';
import { explainInterruption } from '../connection/explain-interruption';
import { type SshMachine } from '../connection/ssh-machine';
import { removeUpload, uploadFile } from '../connection/upload';
import {
  digestFile,
  installedFolder,
  type MachineFacts,
  previousFolder,
  readUnit,
  stagedFolder,
} from './machine-facts';
import { installNodeLibrary } from './node-library';

/** The archive, its unpacked files and their compiled code together take less than this many times the archive's size. */
const ROOM_FACTOR = 5;
/** A script goes on when its connection breaks, so its repetition must wait for it. */
const LOCK = 'exec 9>/run/nestor-install.lock; flock 9';

/** The agent of the Nestor that the machine's unit runs, wherever that is installed. */
export function installedAgent(machine: SshMachine): AgentClient {
  const choice = `${readUnit}
    if [ -n "$unit_program" ]; then set -- "$unit_node" "$unit_program"
    elif [ -x ${installedFolder}/nestor ]; then set -- ${installedFolder}/nestor
    else set -- nestor; fi`;
  return new AgentClient(machine, `${choice}; "$@"`);
}

/** This laptop's version of Nestor on one machine. Each step can be repeated. */
export class Installation {
  private constructor(
    readonly machine: SshMachine,
    private readonly digest: string,
    private isActive: boolean,
  ) {}

  /** Copies Nestor to the machine, beside the installed one, and installs the library that its Node needs. It skips what an earlier command has done. */
  static async stage(
    machine: SshMachine,
    facts: MachineFacts,
    architecture: ServerArchitecture,
  ): Promise<Installation> {
    const archive = await makeServerArchive(machine.dialog, architecture);
    const { sha256 } = archive;
    if (facts.installedDigest !== sha256 && facts.stagedDigest !== sha256) {
      const needed = archive.bytes * ROOM_FACTOR;
      if (facts.freeBytes < needed)
        throw new UserError(
          `${machine.name} has ${formatBytes(facts.freeBytes)} free for ${installedFolder}, and Nestor needs ${formatBytes(needed)}; free space there`,
        );
      await installNodeLibrary(machine, facts);
      const path = await uploadFile(machine, archive, 'nestor.tar.gz', `Nestor ${version}`);
      // The digest is written last, so a folder that has it is complete, also after a power cut.
      const unpack = `${LOCK}; rm -rf ${stagedFolder}; mkdir -p ${stagedFolder}
        trap '[ $? = 0 ] || rm -rf ${stagedFolder}' EXIT
        tar -xzf ${path} -C ${stagedFolder} --strip-components=1
        ${stagedFolder}/nestor compile; sync -f ${stagedFolder}
        echo ${sha256} >${stagedFolder}/${digestFile}`;
      const interruption = `Interrupted while unpacking Nestor ${version} on ${machine.name}. It is not installed yet, and nothing was started or stopped there.\nTo continue, run the same command again.`;
      await explainInterruption(
        () => machine.dialog.note(interruption),
        () => machine.run(unpack),
      );
      await removeUpload(machine, archive);
    }
    return new Installation(machine, sha256, facts.installedDigest === sha256);
  }

  /** The agent of this version. */
  get agent(): AgentClient {
    return new AgentClient(this.machine, `${this.isActive ? installedFolder : stagedFolder}/nestor`);
  }

  /**
   * Makes this version the installed one, and keeps the previous one until `finish`. Running processes keep their version.
   * @returns false if it was the installed one already
   */
  async activate(): Promise<boolean> {
    if (this.isActive) return false;
    await this.machine.run(`${LOCK}
      if ! grep -qs ${this.digest} ${installedFolder}/${digestFile}; then
        grep -q ${this.digest} ${stagedFolder}/${digestFile}
        if [ -e ${installedFolder} ]; then rm -rf ${previousFolder}; mv -T ${installedFolder} ${previousFolder}; fi
        mv -T ${stagedFolder} ${installedFolder}; sync -f ${installedFolder}
      fi`);
    this.isActive = true;
    return true;
  }

  /** Undoes `activate`. This version stays on the machine, so the next attempt need not copy it. */
  async revert(): Promise<void> {
    await this.machine.run(`${LOCK}
      if [ -e ${previousFolder} ]; then
        if [ -e ${installedFolder} ]; then mv -T ${installedFolder} ${stagedFolder}; fi
        mv -T ${previousFolder} ${installedFolder}; sync -f ${installedFolder}
      fi`);
    this.isActive = false;
  }

  /** Deletes the previous version, and links the command unless the machine has one. */
  async finish(): Promise<void> {
    // The secure_path of sudo lacks /usr/local/bin on Red Hat's distributions.
    await this.machine.run(`${LOCK}; rm -rf ${previousFolder}
      link() { [ -e "$1/nestor" ] || [ -L "$1/nestor" ] || ln -s ${installedFolder}/nestor "$1/nestor"; }
      mkdir -p /usr/local/bin; link /usr/local/bin
      if sudo -n sh -c '! command -v nestor' >/dev/null 2>&1; then link /usr/bin; fi`);
  }

  /** Deletes this version, unless it is the installed one. */
  async discard(): Promise<void> {
    if (!this.isActive) await this.machine.run(`${LOCK}; rm -rf ${stagedFolder}`);
  }
}
