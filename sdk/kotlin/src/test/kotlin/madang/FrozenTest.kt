package madang

import org.junit.Assert.assertEquals
import org.junit.Assert.assertTrue
import org.junit.Test
import java.io.File
import kotlin.reflect.KCallable
import kotlin.reflect.KClass
import kotlin.reflect.KMutableProperty
import kotlin.reflect.KProperty
import kotlin.reflect.KVisibility
import kotlin.reflect.full.declaredMembers
import kotlin.reflect.full.valueParameters

private const val REASON = " ## " // follows a row that no longer holds
private const val ORDER = " order = " // precedes the parameters of one overload

/** Checks the public classes and signatures of the previous release. Additions are allowed, and make golden records them. */
class FrozenTest {
    @Test fun namesAndSignaturesAreFrozen() {
        val file = File("../../internal/test/frozen/testdata/kotlin.txt")
        val rows = publicClasses().flatMap(::rowsOf).map { it.replace(Regex("\\b(madang|kotlin[a-z.]*)\\."), "") }.toSet()
        if (System.getenv("MADANG_GOLDEN") != null) {
            val old = file.readLines()
            val added = rows - old.map { it.substringBefore(REASON) }.toSet()
            file.writeText((old + added).sorted().joinToString("\n", postfix = "\n"))
        }
        assertTrue(file.length() > 0)
        val orders = rows.filter { ORDER in it }
        val gone = file.readLines().filter { REASON !in it && it !in rows }
            .filterNot { row -> orders.any { it.startsWith("$row, ") } }
        assertEquals("Apps depend on these rows. Keep the old form, and append optional parameters.", listOf<String>(), gone)
    }

    private fun publicClasses(): List<KClass<*>> {
        val root = File("target/classes")
        return root.walk().filter { it.extension == "class" && '$' !in it.name }
            .map { it.toRelativeString(root).removeSuffix(".class").replace(File.separatorChar, '.') }
            .map { Class.forName(it, false, javaClass.classLoader) }
            .filter { it.getAnnotation(Metadata::class.java)?.kind == 1 } // a class, and not the functions of a file
            .map { it.kotlin }.filter { it.visibility == KVisibility.PUBLIC }.toList()
    }

    private fun rowsOf(type: KClass<*>): List<String> = buildList {
        val name = type.qualifiedName!!
        add("$name = ${if (type.isData) "data " else ""}${if (type.java.isInterface) "interface" else "class"}")
        type.supertypes.filter { it.classifier != Any::class }.forEach { add("$name extends = $it") }
        type.java.enumConstants?.forEach { add("$name entry = $it") }
        // An app that implements an interface lacks a new abstract member.
        if (type.java.isInterface) add("$name abstract = ${type.members.filter { it.isAbstract }.map { it.name }.sorted()}")
        val isNamed = name.startsWith("madang.api.") && !type.isData
        val members = type.declaredMembers.filterNot { type.isData && it.name.matches(OF_DATA_CLASS) }
        for (member in (type.constructors + members).filter { it.visibility == KVisibility.PUBLIC }) {
            addAll(rowsOf("$name.${member.name}", member, isNamed))
        }
        for (inner in type.nestedClasses) {
            if (inner.visibility == KVisibility.PUBLIC && !inner.simpleName!!.startsWith('$')) addAll(rowsOf(inner))
        }
    }

    /** A released parameter keeps its position in its overload. The constructor of a data class also fixes its componentN. */
    private fun rowsOf(name: String, member: KCallable<*>, isNamed: Boolean): List<String> {
        if (member is KProperty) return listOf("$name = ${if (member is KMutableProperty) "var" else "val"} ${member.returnType}")
        val required = member.valueParameters.filterNot { it.isOptional }.joinToString { "${it.name}" }
        val params = member.valueParameters.mapIndexed { index, param ->
            "$name ${if (isNamed) "named" else index + 1} = ${param.name}: ${param.type}"
        }
        val order = member.valueParameters.takeIf { it.isNotEmpty() }?.joinToString(prefix = name + ORDER) { "${it.name}" }
        val signature = "$name = ${if (member.isSuspend) "suspend " else ""}fun($required): ${member.returnType}"
        return params + listOfNotNull(order, signature)
    }
}

private val OF_DATA_CLASS = Regex("component\\d+|copy|equals|hashCode|toString")
