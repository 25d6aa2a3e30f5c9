// The part of sql.js that the web and the tests use.
declare module 'sql.js/dist/*' {
  type Value = string | number | null

  export interface Engine {
    run(sql: string, params?: readonly Value[]): void
    prepare(sql: string, params?: readonly Value[]): { step(): boolean; getAsObject(): unknown; free(): void }
    export(): Uint8Array
    close(): void
  }

  export default function load(): Promise<{ Database: new (file?: Uint8Array) => Engine }>
}
