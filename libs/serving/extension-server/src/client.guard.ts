import { type CanActivate, type ExecutionContext, Injectable, SetMetadata } from '@nestjs/common';
import { Reflector } from '@nestjs/core';
import { type FastifyRequest } from 'fastify';
import { unauthorized } from '#machinery';
import { TrustedProxies } from './trusted-proxies';

const PUBLIC = 'public route';

/** Marks a controller or route that all clients may use. */
export const Public = (): ClassDecorator & MethodDecorator => SetMetadata(PUBLIC, true);

/** Allows requests that a gateway has authorized. */
@Injectable()
export class ClientGuard implements CanActivate {
  constructor(
    private readonly reflector: Reflector,
    private readonly proxies: TrustedProxies,
  ) {}

  canActivate(context: ExecutionContext): boolean {
    // The bus authorizes its messages by their subjects.
    if (context.getType() === 'rpc') return true;
    if (this.reflector.getAllAndOverride(PUBLIC, [context.getHandler(), context.getClass()])) return true;
    const { raw } = context.switchToHttp().getRequest<FastifyRequest>();
    if (this.proxies.userOf(raw) === undefined) throw unauthorized();
    return true;
  }
}
