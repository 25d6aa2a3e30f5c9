// The element of the npm package. It is defined before the app renders, because Vue and React set a property only if it exists.
import { keepTrying, loadPart } from '@madang/chat/parts'
import { defineElement } from './element-class'

defineElement(() => new Promise(loaded => keepTrying(() => loadPart(() => import('./element'), 'ElementApp'), loaded)))
