import { type clusterService, type etcdserverpb } from '#protocols/etcd';
import { type ClusterAdministration, StoreError, type StoreMember } from '#store';
import { type Member } from './member';
import { type UnaryMethods } from './served-method';

/**
 * etcd's `Cluster` service.
 * @param administration undefined: the store has no member list, and this server reports itself as the only member
 */
export function clusterMethods(
  member: Member,
  administration: ClusterAdministration | undefined,
): UnaryMethods<typeof clusterService> {
  const administer = (): ClusterAdministration => {
    if (administration !== undefined) return administration;
    throw new StoreError('invalid-argument', 'the store behind this server does not support member changes');
  };
  const self = async (): Promise<etcdserverpb.Member[]> => {
    const { memberId } = await member.status();
    return [{ ID: memberId, name: 'store', peerURLs: [], clientURLs: [member.clientUrl], isLearner: false }];
  };
  const list = async (isLinearizable: boolean): Promise<etcdserverpb.Member[]> => {
    const members = (await administration?.memberList(isLinearizable))?.map(toMember) ?? [];
    // A single-member store does not record its client URL.
    return members.length === 0 || (members.length === 1 && members[0]!.clientURLs.length === 0) ? self() : members;
  };
  const respond = async (): Promise<{ header: etcdserverpb.ResponseHeader; members: etcdserverpb.Member[] }> => {
    // Headers of this service have no revision, as in etcd.
    const members = await list(false);
    await member.status();
    return { header: member.header(0), members };
  };
  return {
    async memberAdd({ peerURLs, isLearner }, call) {
      call.caller().checkAdmin();
      const added = await administer().memberAdd(peerURLs, isLearner);
      return { ...(await respond()), member: toMember(added) };
    },
    async memberRemove({ ID }, call) {
      call.caller().checkAdmin();
      await administer().memberRemove(ID);
      return respond();
    },
    async memberUpdate({ ID, peerURLs }, call) {
      call.caller().checkAdmin();
      await administer().memberUpdate(ID, peerURLs);
      return respond();
    },
    async memberPromote({ ID }, call) {
      call.caller().checkAdmin();
      await administer().memberPromote(ID);
      return respond();
    },
    async memberList({ linearizable }, call) {
      call.caller().checkUser();
      const members = await list(linearizable);
      return { header: (await member.status(), member.header(0)), members };
    },
  };
}

function toMember({ id, name, peerUrls, clientUrls, isLearner }: StoreMember): etcdserverpb.Member {
  return { ID: id, name, peerURLs: [...peerUrls], clientURLs: [...clientUrls], isLearner };
}
