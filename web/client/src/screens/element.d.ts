// The bundle of web/chat/element.tsx, which defines the element.
export {}
