import { DomainLimits } from './domain-limits';

const limits = new DomainLimits(['shop=Shop.com', 'shop=*.shop.org', '*=*.apps.net', 'admin=*']);

it.each([
  ['shop', 'shop.com', true],
  ['shop', 'www.shop.com', false],
  ['shop', 'a.b.shop.org', true],
  ['shop', 'shop.org', false],
  ['shop', 'myshop.org', false],
  ['shop', '*.org', false],
  ['shop', '*', false],
  ['unlisted', 'shop.com', false],
  ['unlisted', 'x.apps.net', true],
  ['admin', 'shop.com', true],
])('decides whether namespace %s may use %s: %s', (namespace, host, isAllowed) => {
  expect(limits.allows(namespace, host)).toBe(isAllowed);
});

it.each(['shop.com', 'shop=', '=shop.com', 'shop=*shop.com', 'a=b=c'])('rejects the entry %s', (entry) => {
  expect(() => new DomainLimits([entry])).toThrow('must be a namespace and a domain');
});
