import { InterfaceRecord } from '../record';
import { Checkout } from './checkout';
import { withCluster } from './cluster';
import { recordCommands } from './commands';
import { recordCustomResources, recordDiscovery, recordSubjects } from './discovery';
import { recordExports } from './exports';
import { MetricCollector } from './metrics';
import { recordRoutes } from './routes';
import { recordSettings } from './settings';

/** Needs a process of its own, because it runs the checkout's code and patches its prom-client. */
export async function extractInterface(root: string): Promise<InterfaceRecord> {
  const checkout = new Checkout(root);
  const record = new InterfaceRecord();
  const metrics = new MetricCollector(checkout);
  recordCommands(checkout, record);
  recordSettings(checkout, record);
  await withCluster(checkout, async (request, node) => {
    await recordDiscovery(request, record);
    await recordSubjects(checkout, request, record);
    await metrics.scrape(request, node);
  });
  metrics.collectDeclarations();
  metrics.writeTo(record);
  recordCustomResources(checkout, record);
  recordRoutes(checkout, record);
  recordExports(checkout, record);
  return record;
}
