import { parentPort } from 'node:worker_threads';
import { ApiError, type ParsedText, parseYaml, type Status, YamlSyntaxError } from '#machinery';

/** The program of the thread that `parse-text.ts` starts. It responds to each text with an outcome. */
export type YamlOutcome =
  | { readonly parsed: ParsedText }
  | { readonly syntaxError: string }
  | { readonly refusal: Status };

function outcomeOf(text: string): YamlOutcome {
  try {
    return { parsed: parseYaml(text) };
  } catch (error) {
    if (error instanceof YamlSyntaxError) return { syntaxError: error.message };
    if (error instanceof ApiError) return { refusal: error.status };
    throw error;
  }
}

parentPort?.on('message', (text: string) => parentPort?.postMessage(outcomeOf(text)));
