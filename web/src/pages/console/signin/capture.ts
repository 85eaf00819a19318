// Removes an identity provider's response from the URL. It must be imported before the router.

import { captureProviderResponse } from '../../../lib/account/ssocapture';

captureProviderResponse();
