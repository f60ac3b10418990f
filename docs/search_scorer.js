// Ranking of search results. Sphinx scores a word in any heading alike and breaks ties alphabetically, so a page about
// a topic would lose to the long reference pages. A page whose title contains the whole query comes first.
var Scorer = {
  score: ([, title, anchor, , score]) => {
    const query = (new URLSearchParams(location.search).get("q") ?? "").trim().toLowerCase();
    const isInPageTitle = !anchor && title.toLowerCase().includes(query);
    return isInPageTitle ? 100 + query.length / title.length : score;
  },
  // Sphinx's default weights, which a scorer must define.
  objNameMatch: 11,
  objPartialMatch: 6,
  objPrio: { 0: 15, 1: 5, 2: -5 },
  objPrioDefault: 0,
  title: 15,
  partialTitle: 7,
  term: 5,
  partialTerm: 2,
};
