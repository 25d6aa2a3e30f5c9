// The live layout for the React component.
export { mountLive } from './mount'
export { mountOwnedLive } from './owned'
