import { addressTranslator } from './move-addresses';

it('moves the addresses of pods and Services, and no others', () => {
  const translate = addressTranslator({ plan: 0 }, { plan: 2 });
  expect(translate('"10.244.3.7" 10.96.0.0/16 fd00:10:244::5 10.245.0.1 110.244.0.1 v10.96.1')).toBe(
    '"10.242.3.7" 10.94.0.0/16 fd00:10:242::5 10.245.0.1 110.244.0.1 v10.96.1',
  );
});

it('moves every part of a pod range that is larger than a /16', () => {
  const translate = addressTranslator({ plan: 0, podPrefix: 15 }, { plan: 1, podPrefix: 15 });
  expect(translate('10.244.0.2 10.245.9.2')).toBe('10.242.0.2 10.243.9.2');
});
