// The bundle of web/chat/element-lazy.ts, which defines the element.
export {}
