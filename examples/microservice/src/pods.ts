import { Controller, Module, UseInterceptors } from '@nestjs/common';
import { EventPattern } from '@nestjs/microservices';
import { type Change, EachChange, type Pod } from '@nestor/microservices';

export const pods = 'nestor.event.core.pods';

@Controller()
@UseInterceptors(EachChange)
export class PodsController {
  @EventPattern(pods)
  onPod({ type, revision, object: pod }: Change<Pod>): void {
    console.log(`${revision} ${type} ${pod.metadata.namespace}/${pod.metadata.name} ${pod.status?.phase}`);
  }
}

@Module({ controllers: [PodsController] })
export class PodsModule {}
