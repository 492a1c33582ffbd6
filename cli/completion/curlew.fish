# Completion of curlew(1) for fish. `curlew __complete` computes the candidates.
complete -c curlew -f -a '(curlew __complete (commandline -opc)[2..-1] (commandline -ct) 2>/dev/null)'
complete -c curlew -F -n '__fish_seen_subcommand_from import export diff put backup watch lock elect'
