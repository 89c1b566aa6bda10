//! Turns the bytes of a file into lines of text.

/// Returns the text of a file. A byte order mark stays, and counts as a blank.
pub(crate) fn decode(bytes: &[u8]) -> std::result::Result<&str, &'static str> {
    // UTF-16 without a byte order mark is valid UTF-8, in which every other byte is null.
    let text = str::from_utf8(bytes).ok().filter(|text| !text.contains('\0'));
    text.ok_or("the file must be UTF-8; save it as UTF-8")
}

/// Returns all lines of a file, without the blanks around each.
pub(crate) fn trimmed_lines(text: &str) -> Vec<String> {
    let text = text.replace("\r\n", "\n");
    text.split(['\r', '\n']).map(|line| trim_blanks(line).into()).collect()
}

pub(crate) fn trim_blanks(text: &str) -> &str {
    text.trim_matches(|one: char| one.is_whitespace() || matches!(one, '\u{200b}' | '\u{feff}'))
}
