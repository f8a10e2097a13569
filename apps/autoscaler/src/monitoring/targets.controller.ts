import { Controller, Get, Headers, Query } from '@nestjs/common';
import { InjectConfig } from '#controller';
import { type Registry } from '#telemetry';
import { ObjectState } from '../objects/object-state';
import { type ComponentAddress } from './component-addresses';
import { ProcessesService } from './processes.service';
import { type TargetGroup, targetsOf } from './targets';

/** HTTP service discovery of Prometheus. */
@Controller('apis/monitoring.nestor.dev/v1/targets')
export class TargetsController {
  constructor(
    private readonly objects: ObjectState,
    private readonly processes: ProcessesService,
    @InjectConfig()
    private readonly config: {
      readonly programs?: ReadonlyMap<string, Registry>;
      readonly components?: readonly ComponentAddress[];
    },
  ) {}

  /** All targets. */
  @Get()
  all(@Headers('x-forwarded-host') host?: string, @Query('through') through?: string): Promise<TargetGroup[]> {
    return this.find(host, through);
  }

  /** Targets that may get the token of Prometheus. */
  @Get('cluster')
  async cluster(
    @Headers('x-forwarded-host') host?: string,
    @Query('through') through?: string,
  ): Promise<TargetGroup[]> {
    return (await this.find(host, through)).filter(({ labels }) => labels.job !== 'kubernetes-pods');
  }

  /** Pods with the annotation `prometheus.io/scrape`. */
  @Get('pods')
  async pods(@Headers('x-forwarded-host') host?: string, @Query('through') through?: string): Promise<TargetGroup[]> {
    return (await this.find(host, through)).filter(({ labels }) => labels.job === 'kubernetes-pods');
  }

  private async find(gateway = 'kubernetes.default.svc', through?: string): Promise<TargetGroup[]> {
    const { programs = new Map(), components = [] } = this.config;
    return targetsOf(await this.objects.follow(), {
      gateway,
      isProxied: through === 'gateway',
      programs: ['kube-state-metrics', ...programs.keys()],
      components,
      processes: this.processes.list(),
    });
  }
}
