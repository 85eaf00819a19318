
export{r as StartScreen}from"./startscreen-DRQiSzRF.js";