import { Module } from '@nestjs/common';
import { LocalServer } from '../../machine/local-server';
import { ServerList } from '../../machine/server-list';
import { ProcessesModule } from '../../machine/processes/processes.module';
import { ServerAdmissions } from './admission';
import { ServerFencing } from './fencing';
import { FormerServers } from './former-servers';
import { ServerMembers } from './members';
import { MembershipController } from './membership.controller';
import { OwnMembership } from './own-membership';

@Module({
  imports: [ProcessesModule],
  controllers: [MembershipController],
  providers: [
    ServerAdmissions,
    ServerFencing,
    FormerServers,
    OwnMembership,
    // Commands use this class too, without Nest.
    {
      provide: ServerMembers,
      inject: [LocalServer, ServerList],
      useFactory: ({ directory }: LocalServer, servers: ServerList) =>
        new ServerMembers(directory, () => servers.current()),
    },
  ],
  exports: [OwnMembership],
})
export class MembershipModule {}
