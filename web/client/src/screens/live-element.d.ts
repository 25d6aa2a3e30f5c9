// The bundle of web/chat/element-live.ts, which defines the element.
export {}
