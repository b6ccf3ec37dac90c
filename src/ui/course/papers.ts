/** The papers that the course cites, in suggested reading order. */
export const PAPERS = {
  simple: {
    title: 'Paxos Made Simple',
    url: 'https://lamport.azurewebsites.net/pubs/paxos-simple.pdf',
    en: 'Lamport, 2001. Start here. Section 2.2 derives the rules, and 3 is Multi-Paxos.',
    'zh-CN': 'Lamport，2001。建议先读这篇：2.2 节推导规则，第 3 节讲 Multi-Paxos。',
  },
  flp: {
    title: 'Impossibility of Distributed Consensus with One Faulty Process',
    url: 'https://groups.csail.mit.edu/tds/papers/Lynch/jacm85.pdf',
    en: 'Fischer, Lynch and Paterson, 1985. The FLP result.',
    'zh-CN': 'Fischer、Lynch、Paterson，1985。FLP 不可能性定理。',
  },
  live: {
    title: 'Paxos Made Live',
    url: 'https://www.cs.utexas.edu/users/lorenzo/corsi/cs380d/papers/paper2-1.pdf',
    en: 'Chandra, Griesemer and Redstone, 2007. What a real server needs besides.',
    'zh-CN': 'Chandra、Griesemer、Redstone，2007。真实的服务器还需要解决哪些问题。',
  },
  parliament: {
    title: 'The Part-Time Parliament',
    url: 'https://lamport.azurewebsites.net/pubs/lamport-paxos.pdf',
    en: 'Lamport, 1998. The original, told as the history of a Greek island.',
    'zh-CN': 'Lamport，1998。最初的论文，写成了一个希腊小岛的历史。',
  },
  complex: {
    title: 'Paxos Made Moderately Complex',
    url: 'https://www.cs.cornell.edu/courses/cs7412/2011sp/paxos.pdf',
    en: 'Van Renesse and Altinbuken. Multi-Paxos as pseudocode.',
    'zh-CN': 'van Renesse、Altinbuken。用伪代码写成的 Multi-Paxos。',
  },
  raft: {
    title: 'Paxos vs Raft: Have we reached consensus on distributed consensus?',
    url: 'https://arxiv.org/abs/2004.05074',
    en: 'Howard and Mortier, 2020. Both protocols in the same words.',
    'zh-CN': 'Howard、Mortier，2020。用同一套术语描述这两个协议。',
  },
} as const;
