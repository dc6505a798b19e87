// SPDX-License-Identifier: Apache-2.0
package io.rackspan.tools.racks.common;

import org.junit.jupiter.api.Test;

import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class ReportTest {

    private static CapturedOutput.Command report(int findings) {
        return output -> {
            Report report = new Report(output, "Verdict.").cause("One.").note("Note.").next("Run:", "command");
            for (int topic = 0; topic < 200; topic++) {
                report.finding("finding " + topic % findings, "t" + topic);
            }
            report.details(List.of("HEAD"), List.of(List.of("cell"))).print();
            return 0;
        };
    }

    @Test
    void topicsWithTheSameFindingAreGrouped() throws Exception {
        assertEquals(List.of("Verdict.", "Cause: One.", "", "200 topics: finding 0", "  t0, t1, t2 and 197 more", "",
            "Note.", "", "Next: Run:", "  command"), CapturedOutput.of(false, report(1)).text().lines().toList());
    }

    @Test
    void findingsAreCutToFitUnlessVerbose() throws Exception {
        for (int findings = 1; findings < 30; findings++) {
            String text = CapturedOutput.of(false, report(findings)).text();
            assertTrue(text.lines().count() <= Report.MAX_LINES && text.endsWith("  command\n"), text);
        }
        CapturedOutput.verbose(report(30)).assertContains("finding 29", "t199", "HEAD\ncell");
    }
}
