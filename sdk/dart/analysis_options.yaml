formatter:
  page_width: 120

analyzer:
  language:
    strict-casts: true
    strict-inference: true
    strict-raw-types: true

# The SDK has no dependencies, so it names its rules instead of including package:lints.
linter:
  rules:
    - always_declare_return_types
    - annotate_overrides
    - avoid_dynamic_calls
    - avoid_function_literals_in_foreach_calls
    - avoid_relative_lib_imports
    - await_only_futures
    - camel_case_types
    - collection_methods_unrelated_type
    - constant_identifier_names
    - control_flow_in_finally
    - curly_braces_in_flow_control_structures
    - directives_ordering
    - empty_catches
    - hash_and_equals
    - invalid_runtime_check_with_js_interop_types
    - non_constant_identifier_names
    - prefer_final_fields
    - prefer_final_locals
    - prefer_is_empty
    - prefer_single_quotes
    - type_annotate_public_apis
    - unawaited_futures
    - unnecessary_this
    - unrelated_type_equality_checks
    - use_rethrow_when_possible
