import { Module } from '@nestjs/common';
import { LocalServer } from '../machine/local-server';
import { ServerList } from '../machine/server-list';
import { ProcessesModule } from '../processes/processes.module';
import { Admissions } from './admission';
import { Fencing } from './fencing';
import { FormerServers } from './former-servers';
import { Members } from './members';
import { MembershipController } from './membership.controller';
import { OwnMembership } from './own-membership';

@Module({
  imports: [ProcessesModule],
  controllers: [MembershipController],
  providers: [
    Admissions,
    Fencing,
    FormerServers,
    OwnMembership,
    // Commands use this class too, without Nest.
    {
      provide: Members,
      inject: [LocalServer, ServerList],
      useFactory: ({ directory }: LocalServer, servers: ServerList) => new Members(directory, () => servers.current()),
    },
  ],
  exports: [OwnMembership],
})
export class MembershipModule {}
