import { pod } from '#testing';
import { containerSecurity } from './security';

it("keeps the image's named user if the pod only sets runAsGroup", () => {
  const web = pod('web')
    .with(({ spec }) => (spec!.securityContext = { runAsGroup: 2000 }))
    .build();
  const image = { id: 'i', tags: [], digests: [], sizeBytes: 1, username: 'app' };
  expect(containerSecurity(web, web.spec!.containers[0]!, image, '/').user).toBe('app:2000');
});
