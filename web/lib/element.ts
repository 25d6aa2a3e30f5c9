// The element as one file, for pages without a build step. The live layout loads at its first use.
import { keepTrying, loadPart } from '@madang/chat/parts'
import { ElementApp } from '../chat/element'
import { defineElement } from '../chat/element-class'

export { MadangChatElement } from '../chat/element-class'

const loadLive = () => loadPart(() => import('../chat/live/element'), 'LiveApp')
let live: ReturnType<typeof loadLive> | undefined

defineElement({
  messenger: () => Promise.resolve(ElementApp),
  async live() {
    live ??= new Promise(loaded => keepTrying(loadLive, loaded))
    return (await live).LiveApp
  },
})
