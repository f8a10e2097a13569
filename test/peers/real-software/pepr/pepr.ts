import { a, Capability, PeprModule } from 'pepr';
import configuration from './package.json';

const policy = new Capability({ name: 'pod-policy', description: 'Labels and checks pods', namespaces: ['guarded'] });

policy
  .When(a.Pod)
  .IsCreated()
  .Mutate((pod) => void pod.SetLabel('admitted-by', 'pepr'))
  .Validate((pod) => (pod.Raw.spec?.hostNetwork ? pod.Deny('hostNetwork is not allowed') : pod.Approve()));

new PeprModule(configuration, [policy]);
