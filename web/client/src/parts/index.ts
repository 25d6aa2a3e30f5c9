// The entry @madang/chat/parts: how the library and its screens load code and open databases. Apps do not need it.

export { inTime, onNetworkReturn } from '../deadline.js'
export { Database, resultOf } from './database.js'
export { keepTrying, loadPart } from './load.js'
