// In the web build the browser caches pictures, and the node's answer to a logout asks it to delete them.

import type { Phone } from '../phone'

export const cacheFolder: Phone['cacheFolder'] = undefined
