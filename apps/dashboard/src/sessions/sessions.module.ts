import { Global, Module } from '@nestjs/common';
import { APP_GUARD } from '@nestjs/core';
import { AccessReviews } from './access-reviews';
import { SessionCookie } from './cookie';
import { OidcController } from './oidc.controller';
import { OidcService } from './oidc.service';
import { SessionStreams } from './session-streams';
import { SessionController } from './session.controller';
import { SessionFinder } from './session-finder';
import { SessionGuard } from './session.guard';
import { SessionStore } from './session-store';
import { SignInService } from './sign-in.service';

/** Signs users in, and finds out who sends a request. All routes need a session, unless they are `Public`. */
@Global()
@Module({
  controllers: [SessionController, OidcController],
  providers: [
    SessionCookie,
    OidcService,
    SessionFinder,
    SessionStore,
    SessionStreams,
    AccessReviews,
    SignInService,
    { provide: APP_GUARD, useClass: SessionGuard },
  ],
  exports: [AccessReviews, SessionFinder, SessionStore, SessionStreams],
})
export class SessionsModule {}
