import { type TLSSocket } from 'node:tls';
import { type CanActivate, type ExecutionContext, ForbiddenException, Injectable } from '@nestjs/common';
import { Reflector } from '@nestjs/core';
import { type FastifyRequest } from 'fastify';
import { isObject } from '#machinery';
import { type OperationContract } from '#servers-api/operations';

/** The operation that a route serves. `@Operation` sets it. */
export const ServedOperation = Reflector.createDecorator<OperationContract>();

/** Authorizes by the client certificate. A route without an operation is for administrators. The body is not validated yet. */
@Injectable()
export class CallerGuard implements CanActivate {
  constructor(private readonly reflector: Reflector) {}

  canActivate(context: ExecutionContext): boolean {
    const request = context.switchToHttp().getRequest<FastifyRequest>();
    const callers = this.reflector.get<OperationContract | undefined>(
      ServedOperation.KEY,
      context.getHandler(),
    )?.callers;
    const { isAdministrator, node } = identifyCaller(request);
    if (isAdministrator || callers === 'anybody') return true;
    if (callers !== 'node' || node === undefined)
      throw new ForbiddenException("this request needs the certificate of one of the cluster's administrators");
    if (isObject(request.body) && request.body['node'] === node) return true;
    throw new ForbiddenException(`the node ${node} may only ask for itself`);
  }
}

export function identifyCaller(request: Pick<FastifyRequest, 'socket'>): {
  readonly isAdministrator: boolean;
  readonly node?: string;
} {
  const socket = request.socket as TLSSocket;
  if (!socket.authorized || socket.destroyed) return { isAdministrator: false };
  const { CN, O } = socket.getPeerCertificate().subject;
  const groups = [O].flat();
  const node = groups.includes('system:nodes') ? /^system:node:(.+)$/.exec(String(CN))?.[1] : undefined;
  return { isAdministrator: groups.includes('system:masters'), node };
}
