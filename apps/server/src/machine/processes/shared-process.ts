import { type ChildProcess } from 'node:child_process';
import { EventEmitter } from 'node:events';
import { type SharedProcessReport, type SharedProcessRequest } from '#cluster';
import { type SupervisedChild } from '#host';
import { type ProcessCommand, spawnProcess } from './supervised-process';

/** One process in place of several. Each of them looks like a child process of its own, but `SIGKILL` or a crash ends all. */
export class SharedProcess {
  private readonly child: ChildProcess;
  private readonly members = new Map<string, EventEmitter>();
  /** Kept after a stop, since the last lines may arrive later than its report. */
  private readonly readers = new Map<string, (line: string) => void>();
  private hasStoppedAny = false;

  constructor(command: ProcessCommand) {
    this.child = spawnProcess(command, (line) => this.readLine(line));
    this.child.on('message', ({ stopped }: SharedProcessReport) => {
      for (const event of ['exit', 'close']) this.members.get(stopped)?.emit(event, 0, null);
      this.members.delete(stopped);
    });
    for (const event of ['error', 'exit', 'close']) {
      this.child.on(event, (...details: unknown[]) => {
        this.hasStoppedAny = true;
        for (const member of this.members.values()) member.emit(event, ...details);
        if (event === 'close') this.members.clear();
      });
    }
  }

  has(name: string): boolean {
    return this.members.has(name);
  }

  /** Returns undefined once any member has stopped or crashed, so that a component that keeps failing takes no other with it. */
  start(name: string, env: NodeJS.ProcessEnv, onLine: (line: string) => void): SupervisedChild | undefined {
    if (this.hasStoppedAny || !this.child.connected) return undefined;
    const send = (request: SharedProcessRequest): boolean => this.child.send(request);
    const kill = (signal: unknown): boolean => {
      this.hasStoppedAny = true;
      return signal === 'SIGTERM' ? send({ stop: name }) : this.child.kill('SIGKILL');
    };
    const member = Object.assign(new EventEmitter(), { pid: this.child.pid, kill });
    this.members.set(name, member);
    this.readers.set(name, onLine);
    send({ start: name, env });
    return member;
  }

  private readLine(line: string): void {
    const [owner = ''] = line.split('\t', 1);
    const read = this.readers.get(owner);
    if (read) return read(line.slice(owner.length + 1));
    // The gateway's audit events, and the logs of its workers.
    if (line.startsWith('{')) return this.readers.get('gateway')?.(line);
    // Output of Node.js itself, such as an out-of-memory report, goes to the log of every component.
    for (const name of this.members.keys()) this.readers.get(name)?.(line);
  }
}
