# Enables clang's version of the warnings in configure.ac, and checks for mistakes that a compiler accepts.
# A check is off if it is about style, if it is slow, or if it reports something that the code does on purpose.
Checks: >
  -*,
  clang-diagnostic-*,
  bugprone-*,
  -bugprone-assignment-in-if-condition,
  -bugprone-branch-clone,
  -bugprone-casting-through-void,
  -bugprone-chained-comparison,
  -bugprone-command-processor,
  -bugprone-easily-swappable-parameters,
  -bugprone-implicit-widening-of-multiplication-result,
  -bugprone-inc-dec-in-conditions,
  -bugprone-invalid-enum-default-initialization,
  -bugprone-macro-parentheses,
  -bugprone-multi-level-implicit-pointer-conversion,
  -bugprone-narrowing-conversions,
  -bugprone-not-null-terminated-result,
  -bugprone-random-generator-seed,
  -bugprone-reserved-identifier,
  -bugprone-sizeof-expression,
  -bugprone-suspicious-include,
  -bugprone-switch-missing-default-case,
  -bugprone-too-small-loop-variable,
  -bugprone-unchecked-string-to-number-conversion,
  cert-fio38-c,
  cert-flp30-c,
  misc-misplaced-const,
  misc-redundant-expression,
  readability-misleading-indentation,
  readability-redundant-declaration
WarningsAsErrors: '*'
HeaderFilterRegex: '.*'
