// A client's copy of a whiteboard. Each element is a Yjs document of its own, and travels as its whole
// state, so a lost or malformed update affects no other update.

import { Doc, applyUpdate, encodeStateAsUpdate, equalSnapshots, snapshot } from 'yjs';
import { base64url, fromBase64, utf8 } from '../account/bytes';
import { parseElement } from './element';
import type { BoardElement, Fields } from './element';
import { diffText } from './textedit';

export const maxContentBytes = 44_000;
const formatVersion = 1;

export const measureContent = (content: Fields): number => utf8(JSON.stringify(content)).length;

const readText = (doc: Doc): string => doc.getText('text').toString();
const readFields = (doc: Doc): Fields => ({ ...Object.fromEntries(doc.getMap('fields').entries()), text: readText(doc) });

/** Throws unless the content is a complete state with the text that it declares to eDiscovery. */
function decodeState(id: string, content: Fields): { doc: Doc; update: Uint8Array } {
  const { version, element, state, text } = content;
  if (version !== formatVersion || element !== id || typeof state !== 'string' || measureContent(content) > maxContentBytes) throw new Error('whiteboard: malformed entry');
  const [doc, update] = [new Doc({ guid: id }), fromBase64(state)];
  applyUpdate(doc, update);
  if (readFields(doc)['text'] !== text || doc.share.size !== 2 || doc.store.pendingStructs || doc.store.pendingDs) throw new Error('whiteboard: invalid state');
  encodeStateAsUpdate(doc); // a state that cannot be encoded again could not be deleted
  return { doc, update };
}

export class Replica {
  private readonly docs = new Map<string, Doc>();
  private readonly visible = new Map<string, BoardElement>();
  private sorted: readonly BoardElement[] | null = null;
  private readonly changed: (id: string, isLocal: boolean) => void;

  constructor(changed: (id: string, isLocal: boolean) => void) {
    this.changed = changed;
  }

  /** From back to front. The list and its elements keep their identity until they change. */
  get elements(): readonly BoardElement[] {
    return (this.sorted ??= [...this.visible.values()].sort((a, b) => a.order - b.order || (a.id < b.id ? -1 : 1)));
  }

  getElement(id: string): BoardElement | undefined {
    return this.visible.get(id);
  }

  /** Returns the unvalidated fields, or null if the element is unknown or deleted. */
  getFields(id: string): Fields | null {
    const doc = this.docs.get(id);
    return doc?.getMap('fields').has('kind') ? readFields(doc) : null;
  }

  /** Sets some fields. Null deletes the element with all its content. */
  writeFields(id: string, fields: Fields | null): void {
    const doc = this.docs.get(id) ?? new Doc({ guid: id });
    const { text, ...others } = fields ?? { text: '' };
    doc.transact(() => {
      if (!fields) doc.getMap('fields').clear();
      for (const [name, value] of Object.entries(others)) doc.getMap('fields').set(name, value);
      if (typeof text !== 'string') return;
      const { start, end, inserted } = diffText(readText(doc), text);
      doc.getText('text').delete(start, end - start);
      doc.getText('text').insert(start, inserted.replace(/\p{Cs}/gu, '\ufffd')); // as UTF-8 would deliver it
    });
    this.storeDoc(id, doc, true);
  }

  encodeContent(id: string): Fields {
    const doc = this.docs.get(id)!;
    return { version: formatVersion, element: id, state: base64url(encodeStateAsUpdate(doc)), text: readText(doc) };
  }

  /** Reports whether the content includes all that is known here. If it is malformed, this throws and changes nothing. */
  mergeContent(id: string, content: Fields): boolean {
    const { doc, update } = decodeState(id, content);
    const [own, received] = [this.docs.get(id), snapshot(doc)];
    const merged = own ? new Doc({ guid: id }) : doc;
    if (own) {
      applyUpdate(merged, encodeStateAsUpdate(own));
      applyUpdate(merged, update);
      merged.clientID = own.clientID; // each further ID would stay in the state
    }
    const isComplete = equalSnapshots(received, snapshot(merged));
    this.storeDoc(id, merged, false);
    return isComplete;
  }

  private storeDoc(id: string, doc: Doc, isLocal: boolean): void {
    const element = parseElement(id, readFields(doc));
    this.docs.set(id, doc);
    if (element) this.visible.set(id, element);
    else this.visible.delete(id);
    this.sorted = null;
    this.changed(id, isLocal);
  }
}
