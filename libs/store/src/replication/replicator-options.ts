import { type Clock } from '#machinery';
import { type Message, type RaftConfig, type SnapshotMetadata } from '#raft';
import { type Logger } from '#telemetry';
import { type Command } from '../command';
import { type StoreError } from '../key-value-store';
import { type MemberMetrics } from '../member-metrics';
import { type Outcome, type StateMachine } from '../state-machine';
import { type Journal } from '../wal/journal';
import { type LogWindow } from './log-window';

/** Size of the log kept for lagging followers after a snapshot. */
export const DEFAULT_CATCH_UP_BYTES = 16 * 1024 * 1024;
export const DEFAULT_TICK_MS = 100;
export const DEFAULT_ELECTION_TICKS = 10;

export interface ReplicatorOptions {
  readonly clock: Clock;
  readonly logger?: Logger;
  readonly machine: StateMachine;
  readonly log: LogWindow;
  readonly journal: Journal;
  readonly memberId: bigint;
  readonly metrics: MemberMetrics;
  /** Random numbers in [0, 1). */
  readonly random: () => number;
  readonly maxRequestBytes?: number;
  readonly tickMs?: number;
  readonly electionTicks?: number;
  readonly catchUpBytes?: number;
  /** Absent: there are no other members. */
  readonly send?: (messages: readonly Message[]) => void;
  /** Replaces the state machine with the received snapshot. */
  readonly install?: (snapshot: SnapshotMetadata) => Promise<void>;
}

export interface ReplicatorHooks {
  /** Called after a command was applied and before its proposer gets the response. */
  onApplied(command: Command, outcome: Outcome): void;
  /** Called after each batch with its size in the log. */
  onBatch(bytes: number): void;
  onLeadership(isLeader: boolean): void;
  /** Members were added, removed or changed their addresses. */
  onMembers(): void;
  /**
   * A snapshot is about to replace the state. The old keyspace is freed first, so there are no keys until
   * `onInstalled`.
   */
  onInstalling(): void;
  /** The snapshot has replaced the state. */
  onInstalled(): void;
  /** The replicator has stopped because of an error. */
  onFailure(error: StoreError): void;
}

/** Raft's configuration for the current state machine. */
export function raftConfig(options: ReplicatorOptions, electionTicks: number): RaftConfig {
  const { memberId, log, machine, random } = options;
  return {
    id: memberId,
    storage: log,
    applied: machine.appliedIndex,
    electionTicks,
    heartbeatTicks: 1,
    maxBytesPerMessage: 1024 * 1024,
    maxInflightMessages: 128,
    maxInflightBytes: 16 * 1024 * 1024,
    maxUncommittedBytes: 64 * 1024 * 1024,
    maxBytesPerReady: 4 * 1024 * 1024,
    random,
  };
}
