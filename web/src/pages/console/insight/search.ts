import { accountChoices } from '../accounts/names';

/** Records name accounts by ID. Returns that of the one account with this email address or full name, or else the text. */
export async function resolveAccount(text: string): Promise<string> {
  const wanted = text.toLowerCase();
  const choices = wanted ? await accountChoices.search(text).catch(() => []) : [];
  const [match, another] = choices.filter(({ label, detail }) => detail === wanted || label.toLowerCase() === wanted);
  return match && !another ? match.value.replace(/@.*/, '') : text;
}
