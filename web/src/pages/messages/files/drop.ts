import { useState } from 'preact/hooks';

const carriesFiles = (e: DragEvent): boolean => e.dataTransfer?.types.includes('Files') ?? false;

/** Returns the handlers with which an element accepts dropped and pasted files. */
export function useFileDrop(onFiles: (files: File[]) => void) {
  const [isDragging, setDragging] = useState(false);
  const handlers = {
    onDragOver(e: DragEvent): void {
      if (!carriesFiles(e)) return;
      e.preventDefault();
      setDragging(true);
    },
    onDragLeave(e: DragEvent): void {
      if (!(e.currentTarget as Node).contains(e.relatedTarget as Node | null)) setDragging(false);
    },
    onDrop(e: DragEvent): void {
      if (!carriesFiles(e)) return;
      e.preventDefault();
      setDragging(false);
      onFiles([...e.dataTransfer?.files ?? []]);
    },
    onPaste(e: ClipboardEvent): void {
      const { files = [], types = [] } = e.clipboardData ?? {};
      // Office programs add an image of the copied text.
      if (files.length === 0 || (types.includes('text/plain') && types.includes('text/html'))) return;
      e.preventDefault();
      onFiles([...files]);
    },
  };
  return { isDragging, handlers };
}
