// The dialogs that load as one chunk, after the first render. Security warnings do not belong here.

export { BreakoutsDialog } from './breakouts/breakoutsdialog';
export { NetworkDialog } from './network/networkdialog';
export { StreamDialog } from './streaming/streamdialog';
export { PhoneDialog } from './telephone/phonedialog';
