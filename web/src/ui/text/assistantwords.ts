import type english from './en/assistantwords';

/** The words of requests to the assistant, in every language. */
export const vocabularies = Object.values(import.meta.glob<typeof english>('./*/assistantwords.ts', { eager: true, import: 'default' }));
