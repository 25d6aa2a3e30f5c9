// read returns the trimmed text of a field of a form.
export function read(form: EventTarget | null, field: string): string {
  const text = new FormData(form as HTMLFormElement).get(field)
  return typeof text === 'string' ? text.trim() : ''
}
