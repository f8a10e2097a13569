import { slackMessage } from './messages';

it("keeps mentions, links and line breaks in users' text inert", () => {
  expect(slackMessage('c', ['<!channel> @here [a](b) &lt; web@sha256\nRESOLVED: *all*'])).toMatchObject({
    text: 'Nestor cluster c\n&lt;!channel&gt; @\u200bhere [a]\u200b(b) &amp;lt; web@sha256\\x0aRESOLVED: *all*',
    mrkdwn: false,
  });
});
