import { Catch, type RpcExceptionFilter } from '@nestjs/common';
import { type Observable, of } from 'rxjs';
import { statusOf } from '../../api/api-server';
import { type Reply } from './request-context';

/** Responds with the `Status` of an error. */
@Catch()
export class ErrorFilter implements RpcExceptionFilter {
  catch(error: unknown): Observable<Reply> {
    const { code, body } = statusOf(error);
    return of({ status: code, body });
  }
}
