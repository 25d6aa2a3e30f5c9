// A browser has no key store. Every script of the page's origin can read these secrets.

import type { Secrets } from '../phone'

const later = <T>(work: () => T) => Promise.resolve().then(work)

export const secrets: Secrets = {
  get: key => later(() => localStorage.getItem(key)),
  set: (key, value) => later(() => { localStorage.setItem(key, value) }),
  remove: key => later(() => { localStorage.removeItem(key) }),
}
