#include "cli/commands/completion_scripts.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/commands/usage.h"

namespace pando::cli {
namespace {

// Decides what to offer. Valid in both shells.
constexpr char kSharedFunctions[] = R"sh(
# Arguments: the words before the one to complete, without quotes. Reads $word, and sets
#   offers    words, separated by blanks
#   files     f for files, d for folders
#   nodes     the paths of nodes, one per line
_pando_offers() {
  local program=$1 command="" option="" place=0 timeout=${PANDO_TIMEOUT:-500ms} given kind
  local -a connect
  [[ $program == "~/"* ]] && program=$HOME/${program#??}
  shift
  for given in "$@"; do
    if [[ -z $option && $given == --*=* ]]; then
      option=${given%%=*}
      given=${given#*=}
    fi
    if [[ -n $option ]]; then
      [[ $given == "~/"* ]] && given=$HOME/${given#??}
      case $option in
        --timeout) timeout=$given ;;
        --profile | --endpoints | --cluster | --auth | --auth-file | --tls-*)
          connect+=("$option" "$given") ;;
      esac
      option=""
    elif [[ $given == --tls ]]; then
      connect+=(--tls)
    elif [[ $given == -?* ]]; then
      _pando_takes_value "$given" && option=$given
    elif [[ -z $command && $given == help ]]; then
      continue
    elif ((place == 0)) && [[ " $(_pando_commands "$command") " == *" $given "* ]]; then
      command="${command:+$command }$given"
    else
      place=$((place + 1))
    fi
  done

  if [[ -n $option ]]; then
    [[ $option == -o || $option == --output ]] && offers="table json raw"
    _pando_takes_file "$option" && files=f
    return 0
  fi
  if [[ $word == -* ]]; then
    offers=$(_pando_options "$command")
    return 0
  fi
  # The word may be a subcommand or an argument: import also takes a folder.
  ((place == 0)) && offers=$(_pando_commands "$command")
  kind=$(_pando_argument "$command $place")
  if [[ $kind == tree ]]; then
    kind=file
    [[ $word == /* ]] && kind=node
  fi
  connect+=(--timeout "$timeout")
  case $kind in
    file) files=f ;;
    folder) files=d ;;
    shell) offers="bash zsh" ;;
    member)
      offers=$("$program" member ls -o raw "${connect[@]}" </dev/null 2>/dev/null | cut -f 1 |
        tr -cs 0-9 ' ')
      ;;
    node)
      nodes=$("$program" completion --paths "${word:-/}" "${connect[@]}" </dev/null 2>/dev/null)
      ;;
  esac
  return 0
}
)sh";

constexpr char kBashFunctions[] = R"sh(
# Splits the beginning of a command line into $typed as the shell would, but expands nothing. Sets
# $quote to the quote that is still open. COMP_WORDS has the quotes, and also splits at : and =.
_pando_split() {
  local text=$1 current="" began="" c i
  typed=() quote=""
  for ((i = 0; i < ${#text}; ++i)); do
    c=${text:i:1}
    if [[ $c == "$quote" ]]; then
      quote=""
    elif [[ $c == \\ && (-z $quote || ($quote == \" && ${text:i+1:1} == [\$\`\"\\])) ]]; then
      i=$((i + 1))
      current+=${text:i:1}
    elif [[ -z $quote && $c == [\"\'] ]]; then
      quote=$c
    elif [[ -z $quote && $c == [[:blank:]] ]]; then
      [[ -n $began ]] && typed+=("$current")
      current="" began=""
      continue
    else
      current+=$c
    fi
    began=1
  done
  typed+=("$current")
}

# Appends $1 to COMPREPLY, written for a place where $quote is open.
_pando_reply() {
  local text=$1 written="" c i
  if [[ $text != *[^[:alnum:]/._-]* ]]; then
    COMPREPLY+=("$text")
    return
  fi
  for ((i = 0; i < ${#text}; ++i)); do
    c=${text:i:1}
    case $quote$c in
      "''") written+="'\\''" ;;
      '"!') written+='"\!"' ;;
      \"[\$\`\"\\]) written+=\\$c ;;
      [\"\']? | [/._-]) written+=$c ;;
      [[:punct:]] | " ") written+=\\$c ;;
      *) written+=$c ;;
    esac
  done
  # Readline closes the quote only if the text does not end with that character.
  [[ -n $quote && $written == *"$quote" ]] && written+=$quote
  COMPREPLY+=("$written")
}

_pando() {
  local line=${COMP_LINE-${COMP_WORDS[*]}} word kept quote offers="" files="" nodes="" one
  local -a typed
  line=${line:0:${COMP_POINT-${#line}}}
  COMPREPLY=()
  # Readline replaces only $2, the part of the word after the last : or = or opening quote.
  _pando_split "${line%"${2-${line##* }}"}"
  kept=${typed[${#typed[@]} - 1]}
  _pando_split "$line"
  word=${typed[${#typed[@]} - 1]}
  _pando_offers "${typed[@]:0:${#typed[@]}-1}"

  for one in $offers; do
    [[ $one == "$word"* ]] && COMPREPLY+=("$one")
  done
  if [[ -n $files ]]; then
    compopt -o filenames 2>/dev/null
    while IFS= read -r one; do
      COMPREPLY+=("$one")
    done < <(compgen -"$files" -- "${word#"$kept"}")
  elif [[ -n $nodes ]]; then
    # No blank after the path, because the node may have children.
    compopt -o nospace 2>/dev/null
    while IFS= read -r one; do
      _pando_reply "${one#"$kept"}"
    done <<<"$nodes"
  fi
  return 0
}

complete -F _pando pando
)sh";

constexpr char kZshFunctions[] = R"sh(
_pando() {
  local word offers="" files="" nodes="" result=1
  # The word as it will be once its quote is closed.
  word=${words[CURRENT]%"$SUFFIX"}
  word=${(Q)${:-$word${compstate[quote]}}}
  _pando_offers "${(@Q)words[1,CURRENT-1]}"

  [[ -n $offers ]] && compadd -- ${=offers} && result=0
  [[ $files == f ]] && _files && result=0
  [[ $files == d ]] && _files -/ && result=0
  # No blank after the path, because the node may have children.
  [[ -n $nodes ]] && compadd -S '' -- "${(@f)nodes}" && result=0
  return result
}

if [[ ${funcstack[1]} == _pando ]]; then
  _pando "$@"
else
  compdef _pando pando
fi
)sh";

// Returns "-o --output" for an option, and "" for a positional argument.
std::string NamesOf(const CLI::Option& option) {
  std::vector<std::string> names;
  for (const std::string& name : option.get_snames()) names.push_back("-" + name);
  for (const std::string& name : option.get_lnames()) names.push_back("--" + name);
  return absl::StrJoin(names, " ");
}

// Returns the names of all options of `app` for which `wanted` is true.
template <class Wanted>
std::string OptionsOf(const CLI::App& app, Wanted wanted) {
  std::vector<std::string> words;
  for (const CLI::Option* option : app.get_options()) {
    const std::string names = NamesOf(*option);
    if (!names.empty() && wanted(*option)) words.push_back(names);
  }
  return absl::StrJoin(words, " ");
}

// Returns what the scripts offer for the positional argument `name` of `command`, or "".
std::string KindOfArgument(const std::string& command, const std::string& name) {
  if (name == "PATH" || name == "SOURCE" || name == "TARGET") return "node";
  if (name == "NAME" && (command == "lock" || command == "elect")) return "node";
  if (name == "FILE") return "file";
  if (name == "DIR" || name == "DATA_DIR") return "folder";
  if (name == "SHELL") return "shell";
  if (command == "diff") return "tree";
  const bool names_member =
      command == "member promote" || command == "member rm" || command == "leader transfer";
  return names_member ? "member" : "";
}

// Collects the parts of the script that depend on the commands. `name`: the words after `pando`,
// such as "session ls".
struct Cases {
  std::string commands;
  std::string options;
  std::string arguments;
  std::vector<std::string> with_value;
  std::vector<std::string> with_file;

  void Add(const CLI::App& app, const std::string& name, const std::string& options_above) {
    const auto is_any = [](const CLI::Option&) { return true; };
    const auto takes_value = [](const CLI::Option& option) {
      return option.get_items_expected_max() > 0;
    };
    const std::string own = OptionsOf(app, is_any);
    absl::StrAppend(&options, "    \"", name, "\") echo \"", own, name.empty() ? "" : " ",
                    options_above, "\" ;;\n");
    const std::string valued = OptionsOf(app, takes_value);
    if (!valued.empty()) with_value.push_back(valued);
    const std::string filed = OptionsOf(app, [](const CLI::Option& option) {
      return option.get_type_name().starts_with("FILE") || option.get_type_name() == "DIR";
    });
    if (!filed.empty()) with_file.push_back(filed);
    int place = 0;
    for (const CLI::Option* option : app.get_options()) {
      if (!option->get_positional()) continue;
      const std::string kind = KindOfArgument(name, option->get_name());
      if (!kind.empty()) {
        const bool repeats = option->get_expected_max() > 1;
        absl::StrAppend(&arguments, "    \"", name, " ",
                        repeats ? "\"*" : absl::StrCat(place, "\""), ") echo ", kind, " ;;\n");
      }
      ++place;
    }
    const auto below = app.get_subcommands({});
    if (below.empty()) return;
    absl::StrAppend(&commands, "    \"", name, "\") echo \"",
                    absl::StrJoin(ListedCommands(app), " "), "\" ;;\n");
    for (const CLI::App* command : below) {
      // Global options are also accepted after a command.
      Add(*command, name.empty() ? command->get_name() : name + " " + command->get_name(),
          name.empty() ? own : options_above);
    }
  }
};

// Returns the functions that both scripts have.
std::string SharedPart(const CLI::App& app) {
  Cases cases;
  cases.Add(app, "", "");
  const auto table = [](const char* function, const std::string& rows) {
    return absl::StrCat(function, "() {\n  case $1 in\n", rows, "  esac\n}\n\n");
  };
  const auto test = [](const char* function, const std::vector<std::string>& options) {
    return absl::StrCat(function, "() {\n  [[ \" ", absl::StrJoin(options, " "),
                        " \" == *\" $1 \"* ]]\n}\n");
  };
  return absl::StrCat(
      table("_pando_commands", cases.commands), table("_pando_options", cases.options),
      table("_pando_argument", cases.arguments), test("_pando_takes_value", cases.with_value), "\n",
      test("_pando_takes_file", cases.with_file), kSharedFunctions);
}

}  // namespace

std::string BashCompletion(const CLI::App& app) {
  return absl::StrCat("# bash completion of pando: source <(pando completion bash)\n\n",
                      SharedPart(app), kBashFunctions);
}

std::string ZshCompletion(const CLI::App& app) {
  return absl::StrCat(
      "#compdef pando\n# zsh completion of pando: source <(pando completion zsh)\n\n",
      SharedPart(app), kZshFunctions);
}

}  // namespace pando::cli
