import { type Command } from 'commander';
import { lazyCommand } from '../options/lazy-command';
import { integer } from '../options/parsers';

export function addOperatorCommands(operator: Command): void {
  operator
    .command('new')
    .description('create a project with a resource, a reconciler, webhooks and tests')
    .argument('<name>', 'name of the operator and its new directory')
    .addHelpText(
      'after',
      '\nExample:\n  nestor operator new shop-operator && cd shop-operator && npm install && npm test',
    )
    .action(async (name: string) => (await import('./operator.js')).newProject('operator', name));
  operator
    .command('manifests')
    .description("print an operator's CRDs, minimal RBAC rules, Deployment and webhook configurations")
    .argument('[module]', 'the compiled file that exports the @Operator class; default: main of package.json')
    .option('--image <image>', 'default: <name>:latest')
    .option('-n, --namespace <name>', 'an existing namespace to run in; default: a new one, named as the operator')
    .option('--watch-namespace <name>', 'restrict the operator and its roles to this namespace')
    .option('--replicas <count>', 'one reconciles, all serve webhooks', integer(1, 100), 1)
    .addHelpText(
      'after',
      '\nExample:\n  npm run build && nestor operator manifests --image shop:1 | kubectl apply -f -',
    )
    .action(lazyCommand(async () => (await import('./operator.js')).printManifests));
  operator
    .command('types')
    .description('print TypeScript types and resources for existing CRDs')
    .argument('<file...>', 'YAML or JSON files with CRDs; - for standard input')
    .addHelpText(
      'after',
      '\nExample:\n  kubectl get crd certificates.cert-manager.io -o yaml | nestor operator types - > src/certificate.ts',
    )
    .action(lazyCommand(async () => (await import('./operator.js')).printTypes));
}

export function addMicroserviceCommands(microservice: Command): void {
  microservice
    .command('new')
    .description('create a NestJS project that reacts to each change of a pod, with a test')
    .argument('<name>', 'name of the service and its new directory')
    .action(async (name: string) => (await import('./operator.js')).newProject('microservice', name));
}
