// The element of the npm package. It is defined before the app renders, because Vue and React set a property only if it exists.
import { keepTrying, loadPart } from '@madang/chat/parts'
import { defineElement, isBrowser } from './element-class'

if (isBrowser) {
  const load = () => loadPart(() => import('./element-layouts'), 'ElementApp')
  const screens = new Promise<typeof import('./element-layouts')>(loaded => keepTrying(load, loaded))
  defineElement({ messenger: async () => (await screens).ElementApp, live: async () => (await screens).LiveApp })
}
