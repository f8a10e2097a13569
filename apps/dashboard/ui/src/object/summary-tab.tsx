import { ObjectCauses } from '../causes';
import { type KubernetesObject, type ResourceType } from '../kubernetes';
import { Conditions } from './conditions';
import { Containers } from './containers';
import { Data } from './data';
import { AutoscalerDetails, KindDetails } from './details/kind-details';
import { Events } from './events';
import { Properties } from './properties';
import { Relations } from './relations';

interface SummaryTabProps {
  type: ResourceType;
  object: KubernetesObject;
}

/** What there is to know about an object. Parts that it does not have are left out. */
export function SummaryTab({ type, object }: SummaryTabProps) {
  return (
    <div className="summary">
      <ObjectCauses object={object} />
      <Relations type={type} object={object} />
      <Properties type={type} object={object} />
      <AutoscalerDetails type={type} object={object} />
      <Containers object={object} />
      <Data object={object} />
      <KindDetails type={type} object={object} />
      <Conditions object={object} />
      <Events object={object} />
    </div>
  );
}
