import { Controller, UseFilters } from '@nestjs/common';
import { type BaseRpcContext, Ctx, EventPattern, Payload } from '@nestjs/microservices';
import { RethrowFilter } from '#bus/nest';
import { type ProcessReport, processReportSubject, type UsageReport, usageSubject } from '#bus/usage';
import { ProcessesService } from './monitoring/processes.service';
import { UsageService } from './usage/usage.service';

/** Receives reports on the bus. A sender may only publish on its own subject, so reports about others are dropped. */
@Controller()
@UseFilters(RethrowFilter)
export class ReportsController {
  constructor(
    private readonly usage: UsageService,
    private readonly processes: ProcessesService,
  ) {}

  @EventPattern(usageSubject())
  usageReport(@Payload() report: UsageReport, @Ctx() context: BaseRpcContext): void {
    if (usageSubject(report.node) === context.getArgByIndex(0)) this.usage.add(report);
  }

  @EventPattern(processReportSubject())
  processReport(@Payload() report: ProcessReport, @Ctx() context: BaseRpcContext): void {
    const { user } = report;
    if (typeof user === 'string' && processReportSubject(user) === context.getArgByIndex(0)) this.processes.add(report);
  }
}
