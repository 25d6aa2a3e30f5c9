// The element of the npm package. It is defined before the app renders, because Vue and React set a property only if it exists.
import { defineElement } from './element-class'

defineElement(() => import('./element'))
