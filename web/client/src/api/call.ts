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

export type CallResult<Name extends CallName> = MqttCalls[Name]['result']

export type CallArguments<Name extends CallName> = Arguments<MqttCalls[Name]['params']>
