/** An error whose message is interface text, which ErrorNotice shows as it is. */
export class TranslatedError extends Error {}
