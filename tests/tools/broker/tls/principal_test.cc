// The expected names come from X500Principal of Java 25 and SslPrincipalMapper of Kafka 4.4.
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>
#include <openssl/x509.h>

#include "tests/tools/broker/tls/messages.h"
#include "tools/broker/tls/distinguished_name.h"
#include "tools/broker/tls/openssl.h"
#include "tools/broker/tls/principal_mapper.h"

namespace oncelog::tools::broker {
namespace {

TEST(DistinguishedName, IsSpelledAsInJava) {
  const std::vector<std::pair<std::string, std::string>> names{
      {"3000", ""},
      {"3049310b3009060355040613025553310a300806035504080c0173310a300806035504070c016c310a300806035"
       "5040a0c016f310a3008060355040b0c0175310a300806035504030c0163",
       "CN=c,OU=u,O=o,L=l,ST=s,C=US"},
      {"3032310a300806035504090c01733111300f060a0992268993f22c6401191601643111300f060a0992268993f22"
       "c6401010c0169",
       "UID=i,DC=d,STREET=s"},
      {"302d3112301006092a864886f70d0109011603614062310b3009060355040513023132310a3008060355040c0c0"
       "174",
       "2.5.4.12=#0c0174,2.5.4.5=#13023132,1.2.840.113549.1.9.1=#1603614062"},
      {"302e3114300806035504030c01613008060355040b0c01623116300a060355040b0c03626262300806035504030"
       "c0161",
       "OU=bbb+CN=a,CN=a+OU=b"},
      {"30173115301306035504030c0c612c3d2b3c3e233b225c2f62", "CN=a\\,\\=\\+\\<\\>\\#\\;\\\"\\\\/b"},
      {"300d310b300906035504030c022361", "CN=\\#a"},
      {"30123110300e06035504030c0720206120622020", "CN=\\ \\ a b\\ \\ "},
      {"300e310c300a06035504030c03202020", "CN=\\ \\ \\ "},
      {"30133111300f06035504030c080d20610d0a090d20", "CN=\\\015\\ a\015\012\011\\\015\\ "},
      {"300e310c300a06035504030c03610062", "CN=a\\00b"},
      {"300b3109300706035504030c00", "CN="},
      {"30173115301306035504030c0c4ac3bc7267656e20f09f9880", "CN=J\303\274rgen \360\237\230\200"},
      {"3011310f300d06035504031e06006100fc4e2d", "CN=a\303\274\344\270\255"},
      {"300e310c300a060355040314034afc72", "CN=J\303\274r"},
      {"300f310d300b060355040314044ac3bc72", "CN=J\303\203\302\274r"},
      {"300f310d300b06035504031c0400000061", "CN=#1c0400000061"},
      {"300d310b3009060355040312023132", "CN=#12023132"},
      {"3021311f301d06035504031416e28241f09f9841eda08041c0af41f4908041e08041e2",
       "CN="
       "\303\242\302\202A\303\260\302\237\302\230A\303\255\302\240\302\200A\303\200\302\257A\303"
       "\264\302\220\302\200A\303\240\302\200A\303\242"},
      {"300d310b30090603550403160241fc", "CN=A\303\274"},
      {"300d310b3009060355040303020041", "CN=#03020041"},
      {"300e310c300a060355040330030c0141", "CN=#30030c0141"},
  };
  for (const auto& [hex, expected] : names) {
    std::vector<unsigned char> der;
    for (std::size_t i = 0; i < hex.size(); i += 2)
      der.push_back(static_cast<unsigned char>(std::stoi(hex.substr(i, 2), nullptr, 16)));
    const unsigned char* next = der.data();
    const OpensslPtr<X509_NAME, X509_NAME_free> name(
        d2i_X509_NAME(nullptr, &next, std::ssize(der)));
    ASSERT_NE(name, nullptr) << hex;
    EXPECT_EQ(java_name_of(name.get()), expected);
  }
}

std::string mapped(std::string_view rules, const std::string& subject) {
  const Result<PrincipalMapper> mapper = PrincipalMapper::parse(rules);
  if (!mapper.ok()) return outcome_of(mapper);
  const Result<std::string> name = mapper->map(subject);
  return name.ok() ? *name : outcome_of(name);
}

TEST(PrincipalMapper, AppliesTheFirstRuleThatMatchesTheWholeSubject) {
  const char* const rules =
      "RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/,\n RULE:CN=(.*?),OU=(.*?),O=.*/$1@$2/L ,"
      "RULE:^.*[Cc][Nn]=([a-zA-Z0-9-_.]*),C=.*$/$1/U, RULE:CN=a/b/,DEFAULT,,";
  EXPECT_EQ(mapped(rules, "CN=Kafka,OU=ServiceUsers,O=x"), "Kafka");
  EXPECT_EQ(mapped(rules, "CN=Ann,OU=Admin,O=x"), "ann@admin");
  EXPECT_EQ(mapped(rules, "O=x,CN=a-b_c.d,C=US"), "A-B_C.D");
  EXPECT_EQ(mapped(rules, "CN=ab"), "CN=ab");
}

TEST(PrincipalMapper, ReplacesAsJavaDoes) {
  EXPECT_EQ(mapped("RULE:(.*)/x$1/", "CN=a"), "xCN=ax");
  EXPECT_EQ(mapped("RULE:CN=(.*?)/$1x/", "CN=ab"), "xab");
  EXPECT_EQ(mapped("RULE:^CN=(.*)$/$1$2$10$0/", "CN=a"), "a$2a0CN=a");
  EXPECT_EQ(mapped("RULE:^CN=(a)|(b)$/$2-$01/", "CN=a"), "-a");
  EXPECT_EQ(mapped(R"(RULE:^CN=(.*)\/(.*)$/$2\/$1\$/)", "CN=a/b"), "b/a$");
  EXPECT_EQ(mapped("RULE:(?i)^cn=(?<n>.*)$/${n}/", "CN=a"), "a");
  EXPECT_EQ(mapped(R"(RULE:\ACN\=([\w-.]+)\Q.*\E\z/$1/)", "CN=a-b.c.*"), "a-b.c");
  EXPECT_EQ(mapped(R"(RULE:^.*(?<=CN=)(\p{L}++)$/$1/)", "O=x,CN=a\u00fc"), "a\u00fc");
  EXPECT_EQ(mapped(R"(RULE:^CN=(?i)\u0061[:a:]$/x/)", "CN=A:"), "x");
  EXPECT_EQ(mapped("RULE:(?i)^CN=k$/x/,DEFAULT", "CN=\u212a"), "CN=\u212a");
  EXPECT_EQ(mapped("RULE:^CN=(.).*$/$1/", "CN=\u00fcx"), "\u00fc");
  EXPECT_EQ(mapped("RULE:^CN=(.*)$/$1/U", "CN=stra\u00dfe\u00fc"), "STRASSE\u00dc");
  EXPECT_EQ(mapped("RULE:^CN=(.*)$/$1/L", "CN=\u0130\u00dc\u03a3\u03a3"),
            "i\u0307\u00fc\u03c3\u03c2");
}

TEST(PrincipalMapper, ReadsClassesAsJavaDoes) {
  struct Case {
    std::string pattern;
    std::string matching;
    std::string other;
  };
  const std::vector<Case> cases{
      {R"(\p{Lower})", "a", "\u0430"},    {R"(\p{Upper})", "A", "\u00dc"},
      {R"([\p{Alpha}-])", "-", "\u00fc"}, {R"(\P{Alnum})", "\u0661", "1"},
      {R"(\p{Punct})", "$", "\u00a1"},    {R"((?i)\p{Lower})", "A", "\u212a"},
      {R"((?i)\P{Lower})", "1", "A"},     {R"((?i)\p{Lu})", "\u00fc", "1"},
      {R"([^\W\d])", "_", "\u0430"},      {".", "\v", "\u2028"},
      {"(?s:.).", "\na", "\n\n"},         {"a$\\s", "a\n", "a\t"}};
  for (const Case& each : cases) {
    const std::string rules = "RULE:" + each.pattern + "/x/,DEFAULT";
    EXPECT_EQ(mapped(rules, each.matching), "x") << each.pattern;
    EXPECT_EQ(mapped(rules, each.other), each.other) << each.pattern;
  }
}

TEST(PrincipalMapper, RefusesASubjectWithoutARule) {
  EXPECT_EQ(mapped("RULE:^CN=a$/b/", "CN=x\n"),
            "no rule of ssl.principal.mapping.rules matches the subject 'CN=x\\n'");
  EXPECT_TRUE(has_text(mapped("", "CN=a"), "no rule"));
  // An unfinished match must not fall through to the next rule.
  EXPECT_TRUE(has_text(mapped("RULE:^(a+)+$/x/,DEFAULT", std::string(60, 'a') + "b"), "limit"));
  for (const char* const rules : {"RULE:.*?/x/,DEFAULT", "RULE:^.(?<=.)$/x/,DEFAULT"})
    EXPECT_TRUE(has_text(mapped(rules, "\U0001f600"), "would split a character"));
  EXPECT_EQ(mapped("RULE:^((.)*)$/x/", std::string(1024, 'a')), "x");
  EXPECT_TRUE(has_text(mapped("RULE:^(.*)$/x/,DEFAULT", std::string(1025, 'a')), "too long"));
}

TEST(PrincipalMapper, RefusesRulesThatItWouldMisread) {
  const std::vector<std::pair<std::string, std::string>> cases{
      {"default", "rule 1: expected DEFAULT or RULE"},
      {"DEFAULT,RULE:a/b", "rule 2: a slash is missing"},
      {"RULE:a/b/l", "expected a comma before 'l'"},
      {"RULE:(a/b/", "invalid pattern"},
      {"RULE:a/$1/", "the pattern has none"},
      {"RULE:a/$/", "must be followed by a group"},
      {"RULE:(a)/${n}/", "no group named n"},
      {"RULE:[a-z&&[^b]]/c/", "intersection"},
      {"RULE:(?U)a/c/", "(?U is not supported"},
      {R"(RULE:\x{41}/c/)", "is not supported"},
      {R"(RULE:CN=\p{javaLetter}/c/)", R"(\p{javaLetter} is not supported at position 3; use)"}};
  for (const auto& [rules, message] : cases)
    EXPECT_TRUE(has_text(outcome_of(PrincipalMapper::parse(rules)), message));
  for (const std::string pattern :
       {"\\b",     "\\K",   "\\N",   "(a)\\1",   "\\p{Greek}", "\\xZZ",      "\\ud83d",
        "(*FAIL)", "(?m)a", "(?|a)", "(?P<n>a)", "(?#a)",      "a{,2}",      "a{2}{3}",
        "[a-\\d]", "[a",    "a)",    "(?=(a))a", "(?:(a))*",   "(?:a+){2}+", "(?:a|){2}"})
    EXPECT_TRUE(
        has_text(outcome_of(PrincipalMapper::parse("RULE:" + pattern + "/c/")), "at position"));
}

}  // namespace
}  // namespace oncelog::tools::broker
