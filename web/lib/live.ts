// The element with only its live layout, as one file.
import { defineElement } from '../chat/element-class'
import { LiveApp } from '../chat/live/element'

defineElement({ live: () => Promise.resolve(LiveApp) })
