import { Body, type PipeTransform } from '@nestjs/common';
import { badRequest } from '#machinery';

const parseJson: PipeTransform = {
  transform(body: unknown): unknown {
    if (!Buffer.isBuffer(body)) return undefined;
    try {
      return JSON.parse(body.toString('utf8'));
    } catch {
      throw badRequest('the body is not JSON');
    }
  },
};

/** The body of a request, parsed. */
export const JsonBody = (): ParameterDecorator => Body(parseJson);
