// The entry @madang/chat/display: the rules by which a client shows rooms and messages. It needs no DOM.

export * from './colors.js'
export * from './links.js'
export * from './mentions.js'
export * from './previews.js'
export * from './problems.js'
export * from './rights.js'
export * from './room-list.js'
export * from './runs.js'
export * from './texts.js'
