// The entry @madang/chat/live-element. It is @madang/chat/element with only the live layout.
import './screens/live-element.js'

export type { ChatElement } from './embedding.js'
