import ACSReplicatedData
@testable import ACSStore
import Testing

@Suite("Words of a search")
struct SearchWordTests {
    @Test(
        "a word occurs without regard to case and accents",
        arguments: [
            ("LOVE", "Glover"), ("sao", "SÃO"), ("São", "sao"), ("é", "E\u{301}"), ("e\u{301}t", "Été"),
            ("strasse", "Straße"), ("ß", "STRASSE"), ("ẞ", "ss"), ("aeon", "Æon"), ("coeur", "CŒUR"),
            ("lodz", "Łódź"), ("bjorn", "BJØRN"), ("thordur", "Þórður"), ("istanbul", "İSTANBUL"), ("ı", "I"),
            ("viet", "Việt"), ("οδος", "ΟΔΌΣ"), ("елка", "Ёлка"), ("京", "東京都"), ("%", "100%"), ("aab", "aaab"),
        ])
    func occurs(word: String, text: String) {
        let found: [Bool] = SearchWord.words(in: word).map { SearchWord.allOccur([$0], in: [.string(text)]) }
        #expect(found == [true])
    }

    @Test(
        "a word has no wildcards, and the marks of other scripts count",
        arguments: [
            ("l%e", "love"), ("l_ve", "love"), ("lover", "love"), ("a", ""), ("{", "["), ("が", "か"), ("कि", "क"),
        ])
    func differs(word: String, text: String) {
        let found: [Bool] = SearchWord.words(in: word).map { SearchWord.allOccur([$0], in: [.string(text)]) }
        #expect(found == [false])
    }

    @Test("any blanks separate words, and each word counts once")
    func words() {
        let words: [String] = SearchWord.words(in: " Tea\tgrün\u{a0}TEA\u{3000}Grun \u{301} ").map(\.text)
        #expect(words == ["grun", "tea"])
        #expect(SearchWord.words(in: " \n").isEmpty)
    }
}
