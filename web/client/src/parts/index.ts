// The entry @madang/chat/parts: how the library and its screens load code, open databases and make requests.
// Apps do not need it.

export { inTime, onNetworkReturn } from '../deadline.js'
export { defaultDevice } from '../device.js'
export { request } from '../request.js'
export { Database, resultOf } from './database.js'
export { keepTrying, loadPart } from './load.js'
