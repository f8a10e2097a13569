import { Module } from '@nestjs/common';
import { NamespacesModule } from '../namespaces/namespaces.module';
import { CausesController } from './causes.controller';
import { ClusterProblemReader } from './cluster-problem-reader';
import { Diagnoses } from './diagnoses';
import { DiagnosisThreads } from './diagnosis-threads';

/** Explains what is wrong, as `nestor why` does for the signed-in user. */
@Module({
  imports: [NamespacesModule],
  controllers: [CausesController],
  providers: [ClusterProblemReader, Diagnoses, DiagnosisThreads],
})
export class CausesModule {}
