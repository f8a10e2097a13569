import { Controller, Get, Header } from '@nestjs/common';
import { Public } from './client.guard';

/** For load balancers and monitoring. The process reports its health in detail on `HEALTH_ADDRESS`. */
@Controller()
@Public()
export class HealthController {
  @Get(['healthz', 'livez', 'readyz'])
  @Header('content-type', 'text/plain; charset=utf-8')
  health(): string {
    return 'ok';
  }
}
