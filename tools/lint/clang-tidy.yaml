# Enables clang's version of the warnings in configure.ac, and checks for mistakes that a compiler accepts.
# A check is off if it is about style, if it is slow, or if it reports something that the code does on purpose.
Checks: >
  -*,
  clang-diagnostic-*,
  bugprone-*,
  -bugprone-branch-clone,
  -bugprone-easily-swappable-parameters,
  -bugprone-implicit-widening-of-multiplication-result,
  -bugprone-macro-parentheses,
  -bugprone-narrowing-conversions,
  -bugprone-not-null-terminated-result,
  -bugprone-reserved-identifier,
  -bugprone-sizeof-expression,
  -bugprone-suspicious-include,
  -bugprone-too-small-loop-variable,
  cert-fio38-c,
  cert-flp30-c,
  misc-misplaced-const,
  misc-redundant-expression,
  readability-misleading-indentation,
  readability-redundant-declaration
WarningsAsErrors: '*'
HeaderFilterRegex: '.*'
