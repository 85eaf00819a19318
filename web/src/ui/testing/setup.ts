// Runs before each file of unit tests.

import { loadAllClientText } from '../text/client';

await loadAllClientText();
