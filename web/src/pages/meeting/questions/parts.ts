// The components of a meeting's questions, as one chunk.

export { ClosedLinkStrip } from './closedlink';
export { HandoverDialog } from './handoverdialog';
export { QuestionMark, QuestionStrip } from './indicators';
export { QuestionPanel } from './questionpanel';
