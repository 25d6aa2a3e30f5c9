package madang.api

import kotlinx.serialization.KSerializer
import kotlinx.serialization.json.JsonObject

/** A call with its params and the type of its result. [Calls] makes one, and `Chat.call` sends it. */
class Call<T> internal constructor(val name: String, val params: JsonObject, internal val result: KSerializer<T>)
