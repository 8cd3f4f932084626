# All keys are optional.
