// The element of the npm package with only its live layout.
import { keepTrying, loadPart } from '@madang/chat/parts'
import { defineElement, isBrowser } from './element-class'

if (isBrowser) {
  const load = () => loadPart(() => import('./live/element'), 'LiveApp')
  const screens = new Promise<typeof import('./live/element')>(loaded => keepTrying(load, loaded))
  defineElement({ live: async () => (await screens).LiveApp })
}
