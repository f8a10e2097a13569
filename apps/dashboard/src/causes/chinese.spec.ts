import { english, type ProblemId, type StepId } from '#diagnosis';
import { chinese } from './chinese';

const parametersOf = (text: string): string[] => [...new Set(text.match(/\{\w+\}/g))].sort();

it('translates every text of a cause, with the same parameters', () => {
  const wrong = (Object.keys(english.causes) as ProblemId[]).flatMap((id) =>
    (['summary', 'nextStep'] as const).flatMap((part) => {
      const text = chinese.causes[id]?.[part] ?? '';
      const hasParameters = String(parametersOf(text)) === String(parametersOf(english.causes[id][part]));
      return /\p{Script=Han}/u.test(text) && hasParameters ? [] : `${id}.${part}`;
    }),
  );
  expect(wrong).toEqual([]);
});

it('translates the purpose of every step, with the same parameters', () => {
  const wrong = Object.entries(english.steps).filter(([id, purpose]) => {
    const text = chinese.steps[id as StepId];
    return !/\p{Script=Han}/u.test(text) || String(parametersOf(text)) !== String(parametersOf(purpose));
  });
  expect(wrong).toEqual([]);
});
