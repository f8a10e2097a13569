import { Injectable } from '@nestjs/common';
import { InjectRegistry } from '#controller';
import { type Registry, Counter } from '#telemetry';

/** What the log service has done since its start. */
@Injectable()
export class LogMetrics {
  readonly receivedBytes: Counter;
  readonly forwardedLines: Counter<'result'>;
  readonly forwardingFailures: Counter;

  constructor(@InjectRegistry() metrics: Registry) {
    this.receivedBytes = new Counter({
      name: 'nestor_logs_received_bytes_total',
      help: 'Size of the logs that nodes have sent and that are stored.',
      registers: [metrics],
    });
    this.forwardedLines = new Counter({
      name: 'nestor_logs_forwarded_lines_total',
      help: 'Lines that another system has accepted or refused.',
      labelNames: ['result'],
      registers: [metrics],
    });
    this.forwardingFailures = new Counter({
      name: 'nestor_logs_forwarding_failures_total',
      help: 'Attempts to forward lines that have failed. The lines are sent again.',
      registers: [metrics],
    });
  }
}
