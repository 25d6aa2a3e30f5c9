// The types of chat.call, derived from the generated table of calls.
import type { MqttCalls } from './types.js'

/** Input lets a caller pass read-only lists, and undefined for an optional param. */
export type Input<Params> = keyof Params extends never
  ? Record<string, never>
  : { [K in keyof Params]: ReadOnly<Params[K]> | (undefined extends Params[K] ? undefined : never) }

type ReadOnly<Value> = Value extends (infer Item)[] ? readonly Item[] : Value

/** Arguments makes the params optional if a call needs none of them. */
export type Arguments<Params> = object extends Params ? [params?: Input<Params>] : [params: Input<Params>]

/** CallName is the name of a call over MQTT. */
export type CallName = keyof MqttCalls

export type CallParams<Name extends CallName> = Input<MqttCalls[Name]['params']>

export type CallResult<Name extends CallName> = IsAny<Name> extends true ? any : MqttCalls[Name]['result']

/** With call<any>, the first overload gets any as the name. It must accept all params then. */
export type CallArguments<Name extends CallName> = IsAny<Name> extends true ? [params?: object] : Arguments<MqttCalls[Name]['params']>

type IsAny<T> = 0 extends 1 & T ? true : false

/**
 * LooseParams has, by name, the params that may be right although their type does not prove it. Apps that were written for
 * untyped calls pass such values: an object, a string for a choice, a value that may be missing.
 */
export type LooseParams = Record<string, object> & { [Name in CallName]: Loose<MqttCalls[Name]['params']> }

type Loose<Params> = keyof Params extends never
  ? object
  : { [K in keyof Params]: Widened<Params[K]> | null | undefined } | Opaque<Params>

/** Opaque accepts a type that says nothing about these params, such as object or Record<string, unknown>. */
type Opaque<Params> = { [K in keyof Params]?: never }

type Widened<Value> = Value extends string ? string : Value extends object ? object : Value
