import { Controller, Delete, Get, HttpCode, Param, Post, Req } from '@nestjs/common';
import { type FastifyRequest } from 'fastify';
import { badRequest, isObject } from '#machinery';
import { JsonBody } from '../json-body';
import { isFromIngress } from '../sessions/client-address';
import { type Session } from '../sessions/session';
import { CurrentSession } from '../sessions/session.guard';
import { type PodPort } from './pod-connection';
import { type PortForward, PortForwardsService } from './port-forwards.service';

@Controller('api/port-forwards')
export class PortForwardsController {
  constructor(private readonly forwards: PortForwardsService) {}

  @Get()
  list(@CurrentSession() session: Session): { readonly items: readonly PortForward[] } {
    return { items: this.forwards.list(session) };
  }

  @Post()
  start(
    @CurrentSession() session: Session,
    @JsonBody() body: unknown,
    @Req() { raw }: FastifyRequest,
  ): Promise<PortForward> {
    if (isFromIngress(raw)) throw badRequest("the dashboard's domain serves one port: use kubectl port-forward");
    return this.forwards.start(session, podPortOf(body));
  }

  @Delete(':localPort')
  @HttpCode(204)
  stop(@CurrentSession() session: Session, @Param('localPort') localPort: string): void {
    this.forwards.stop(session, Number(localPort));
  }
}

const isName = (value: unknown): value is string =>
  typeof value === 'string' && /^[a-z\d][a-z\d.-]{0,252}$/.test(value);

function podPortOf(body: unknown): PodPort {
  const { namespace, pod, port } = isObject(body) ? body : {};
  if (!isName(namespace) || !isName(pod)) throw badRequest('namespace and pod must be names of objects');
  if (typeof port !== 'number' || !Number.isInteger(port) || port < 1 || port > 65_535) {
    throw badRequest('port must be a number from 1 to 65535');
  }
  return { namespace, pod, port };
}
