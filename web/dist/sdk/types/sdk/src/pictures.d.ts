/** Selects one of a participant's video sources. */
export type Picture = 'camera' | 'screen';
