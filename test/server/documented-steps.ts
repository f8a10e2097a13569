/** The shell blocks of a section of a page, once for each host in their first line. The laptop is host4. */
export function documentedSteps(page: string, heading: string): { host: string; script: string }[] {
  const section = page.split('\n## ').find((text) => text.startsWith(`${heading}\n`)) ?? '';
  const steps = [...section.matchAll(/```sh\n# on (.*)\n([^`]*)```/g)].flatMap(([, hosts = '', script = '']) =>
    hosts
      .split(' and ')
      .map((address) => ({ host: address === 'the laptop' ? 'host4' : `host${address.slice(-1)}`, script })),
  );
  if (steps.length === 0) throw new Error(`the page has no commands under ${heading}`);
  return steps;
}
