import { Inject, Injectable } from '@nestjs/common';
import { Counter, Histogram } from '#telemetry';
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
    const registers = [metrics];
    this.requests = new Counter({
      name: 'coredns_dns_requests_total',
      help: 'DNS requests.',
      labelNames: ['server', 'zone', 'proto', 'family', 'type'],
      registers,
    });
    this.durations = new Histogram({
      name: 'coredns_dns_request_duration_seconds',
      help: 'Time that each request took.',
      labelNames: ['server', 'zone'],
      buckets: [
        0.00025, 0.0005, 0.001, 0.002, 0.004, 0.008, 0.016, 0.032, 0.064, 0.128, 0.256, 0.512, 1.024, 2.048, 4.096,
      ],
      registers,
    });
    this.responses = new Counter({
      name: 'coredns_dns_responses_total',
      help: 'Responses by code.',
      labelNames: ['server', 'zone', 'rcode', 'plugin'],
      registers,
    });
    this.hits = new Counter({
      name: 'coredns_cache_hits_total',
      help: 'Cache hits.',
      labelNames: ['server'],
      registers,
    });
    this.misses = new Counter({
      name: 'coredns_cache_misses_total',
      help: 'Cache misses.',
      labelNames: ['server'],
      registers,
    });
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
