// The worker of PDF.js. The page sends nothing until it has reported that it is ready.

import './pdfpolyfills';
import workerUrl from 'pdfjs-dist/legacy/build/pdf.worker.min.mjs?url';

import(/* @vite-ignore */ workerUrl).catch(reportError); // the page would not notice a rejection
