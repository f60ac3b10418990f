# Completion of quorate in bash: eval "$(quorate completion bash)"
_quorate() {
    local line="${COMP_LINE:0:COMP_POINT}" word
    # read line by line, so that a file name such as a[b].py is not expanded as a glob
    mapfile -t COMPREPLY < <(quorate completion bash "$line" 2>/dev/null)
    # bash splits words at : and =, so remove that prefix from the completions
    word="${line##*[[:space:]]}"
    if [[ "$word" == *[:=]* ]]; then
        word="${word%"${word##*[:=]}"}"
        COMPREPLY=("${COMPREPLY[@]#"$word"}")
    fi
    # escape the completions, unless they are inserted inside an open quote
    if [[ "$word" != [\'\"]* ]]; then
        local number
        for number in "${!COMPREPLY[@]}"; do
            printf -v "COMPREPLY[number]" %q "${COMPREPLY[number]}"
        done
    fi
    if [[ ${#COMPREPLY[@]} == 1 && "${COMPREPLY[0]}" == *[=/] ]]; then
        compopt -o nospace 2>/dev/null
    fi
}
complete -F _quorate quorate
