// The element as one file, for pages without a build step.
import { ElementApp } from '../chat/element'
import { defineElement } from '../chat/element-class'

export { MadangChatElement } from '../chat/element-class'

defineElement(() => Promise.resolve({ ElementApp }))
