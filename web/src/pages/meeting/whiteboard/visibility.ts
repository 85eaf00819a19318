import { Signal } from '../../../ui/signal';

export const isBoardOpen = new Signal(false);
