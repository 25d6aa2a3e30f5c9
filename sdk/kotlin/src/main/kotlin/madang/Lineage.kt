package madang

import kotlinx.serialization.Serializable

/**
 * Lineage decides which stored data belongs to the cluster at an address.
 * Data lies under a name, which is its first address unless another lineage has that name. So the data of 0.4.0 stays in place.
 */
internal class Lineage(private val store: Store, private val nodes: Nodes) {
    @Serializable
    private data class Known(val lineage: String, val learned: List<String>)

    private val given = nodes.given
    private val base = given[0]
    private val addresses = Section(store, "lineage address/")
    private val names = Section(store, "lineage name/") // has the lineage id of each
    private val trusted = Section(store, "lineage login/") // has "address name" if the address may use that login
    private var known = Known("", emptyList())
    private val hasDataAtBase get() = store["$base user/name"] != null
    var name = base
        private set

    /** The name of the login. A lineage id is public, so an unrelated address that shows it gets no stored token. */
    val loginName get() = if (isTrusted) name else "$base $name"
    private val isTrusted get() = name in given || given.any { trusted.load<Boolean>("$it $name") == true }

    /** Whether a node has shown a lineage id whose data has another name. */
    val isOutdated get() = nodes.lineage != known.lineage && nameOf(nodes.lineage) != name

    /** Whether the address is new, and may lead to data that another address has saved. */
    val isUnknown get() = known.lineage.isEmpty() && !hasDataAtBase && names.keys().isNotEmpty()

    fun load() {
        val saved = given.firstNotNullOfOrNull { addresses.load<Known>(it) } ?: return
        nodes.lineage = saved.lineage
        nodes.learned = saved.learned
        update()
    }

    /** Saves the lineage id and the addresses that nodes have shown, and changes [name] to that of their data. */
    fun update() {
        val shown = Known(nodes.lineage, nodes.learned)
        if (shown.lineage != known.lineage) {
            val next = nameOf(shown.lineage)
            if (names.load<String>(next) == null) names.save(next, shown.lineage)
            name = next
            if (isTrusted) given.filter { it != name }.forEach { trusted.save("$it $name", true) }
        }
        if (shown != known) given.filter { addresses.load<Known>(it) != shown }.forEach { addresses.save(it, shown) }
        known = shown
    }

    private fun nameOf(id: String): String {
        val owner = names.load<String>(base)
        if (owner == id || (owner == null && hasDataAtBase)) return base
        return names.keys().sorted().find { names.load<String>(it) == id } ?: if (owner == null) base else id
    }
}
