"""The workload: simulated registrars, creators, voters and readers, who record every answer."""
