import { Inject, Injectable } from '@nestjs/common';
import { type Counter, type Histogram, metricsIn } from '#telemetry';
import { DEPENDENCIES, type DnsDependencies, ZONE } from './config';
import { rcodeName, typeName } from './wire/constants';

const server = 'dns://:53';

/** Metrics have the names and labels of CoreDNS. */
@Injectable()
export class DnsMetrics {
  private readonly requests: Counter;
  private readonly durations: Histogram;
  private readonly responses: Counter;
  private readonly hits: Counter;
  private readonly misses: Counter;

  constructor(
    @Inject(DEPENDENCIES) { metrics }: DnsDependencies,
    @Inject(ZONE) private readonly zone: string,
  ) {
    const { counter, histogram } = metricsIn(metrics);
    this.requests = counter('coredns_dns_requests_total', 'DNS requests.', [
      'server',
      'zone',
      'proto',
      'family',
      'type',
    ]);
    this.durations = histogram(
      'coredns_dns_request_duration_seconds',
      'Time that each request took.',
      [0.00025, 0.0005, 0.001, 0.002, 0.004, 0.008, 0.016, 0.032, 0.064, 0.128, 0.256, 0.512, 1.024, 2.048, 4.096],
      ['server', 'zone'],
    );
    this.responses = counter('coredns_dns_responses_total', 'Responses by code.', [
      'server',
      'zone',
      'rcode',
      'plugin',
    ]);
    this.hits = counter('coredns_cache_hits_total', 'Cache hits.', ['server']);
    this.misses = counter('coredns_cache_misses_total', 'Cache misses.', ['server']);
  }

  request(proto: string, family: 4 | 6, type: number, isInZone: boolean): void {
    this.requests.inc({ server, zone: this.zoneOf(isInZone), proto, family: String(family), type: typeName(type) });
  }

  response(seconds: number, rcode: number, plugin: string, isInZone: boolean): void {
    const zone = this.zoneOf(isInZone);
    this.durations.observe({ server, zone }, seconds);
    this.responses.inc({ server, zone, rcode: rcodeName(rcode), plugin });
  }

  cacheLookup(isHit: boolean): void {
    (isHit ? this.hits : this.misses).inc({ server });
  }

  private zoneOf(isInZone: boolean): string {
    return isInZone ? `${this.zone}.` : '.';
  }
}
