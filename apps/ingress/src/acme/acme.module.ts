import { Module } from '@nestjs/common';
import { IngressModule } from '../ingress.module';
import { AcmeKeys } from './acme-keys';
import { CertificateReconciler } from './certificate.reconciler';
import { ChallengeResponder } from './challenge-responder';
import { Issuer } from './issuer';
import { AcmeRecords } from './records';

/** The ingress with certificates by ACME. */
@Module({
  imports: [IngressModule],
  providers: [AcmeRecords, AcmeKeys, ChallengeResponder, Issuer, CertificateReconciler],
})
export class AcmeModule {}
