import { Injectable } from '@nestjs/common';
import { InjectRegistry } from '#controller';
import { metricsIn, type Registry, type Counter } from '#telemetry';

/** What the log service has done since its start. */
@Injectable()
export class LogMetrics {
  readonly receivedBytes: Counter;
  readonly forwardedLines: Counter<'result'>;
  readonly forwardingFailures: Counter;

  constructor(@InjectRegistry() metrics: Registry) {
    const { counter } = metricsIn(metrics);
    this.receivedBytes = counter(
      'nestor_logs_received_bytes_total',
      'Size of the logs that nodes have sent and that are stored.',
    );
    this.forwardedLines = counter(
      'nestor_logs_forwarded_lines_total',
      'Lines that another system has accepted or refused.',
      ['result'],
    );
    this.forwardingFailures = counter(
      'nestor_logs_forwarding_failures_total',
      'Attempts to forward lines that have failed. The lines are sent again.',
    );
  }
}
